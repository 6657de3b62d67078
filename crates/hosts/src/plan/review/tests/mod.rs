//! Tables for the checks and for the decision. They need no node.

mod check_rows;
mod decision_table;
mod review_case;
mod run_rows;
