//! Tables of what a run does for each check and ending. They need neither root nor time.

mod outcome_tables;
mod scripted_node;
mod scripted_plan;
