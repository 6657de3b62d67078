//! Booleans, ports and file labels of SELinux. They plan nothing on a node without SELinux.

pub mod selinux_boolean;
pub mod selinux_label;
pub mod selinux_port;
mod selinux_rule;
mod value_history;
