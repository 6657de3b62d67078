//! Services, units, scheduled jobs and containers.

pub(super) mod ansible_jobs;
pub(super) mod container;
mod container_attributes;
mod container_spec;
mod container_state;
pub mod crashing_units;
pub(crate) mod cron;
mod cron_job;
mod cron_schedule;
mod crontab_job;
pub mod dormant_service;
pub mod expected_units;
mod private_file;
pub mod service;
mod service_attributes;
pub mod service_files;
pub(super) mod service_settings;
mod service_steps;
pub(super) mod timer;
mod timer_attributes;
mod timestamp;
pub(crate) mod unit;
pub(crate) mod unit_change;
mod unit_state;
mod unit_text;
pub mod wanted_states;
