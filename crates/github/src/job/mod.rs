//! The messages between the application and a job that works on a stack.

pub mod job_result;
pub mod unsaved_record;
