//! Whole runs on real nodes, which each test borrows from `tests/fleet/fleet`. They need root on Debian:
//! `.ci/long only e2e::NAME`.
//!
//! `FLEET_DIR` names the folder in which the fleet keeps its files (default `/var/tmp/fleet`).

mod access_lists;
mod adopted_node;
mod ansible_roles;
mod apply_on_nodes;
mod batches_on_nodes;
mod cluster_example;
mod commands_on_nodes;
mod competing_runs;
mod connections;
mod containers_on_nodes;
mod databases_on_nodes;
mod docker_on_nodes;
mod editions_on_nodes;
mod effects_on_nodes;
mod first_plans;
mod first_server;
mod guarded_host;
mod health_checks;
mod homes_on_nodes;
mod idle_operations;
mod independent_reader;
mod kept_access;
mod keys_without_pam;
mod killed_runs;
mod large_file;
mod leftovers_on_nodes;
mod links_of_users;
mod login_shells;
mod minimal_nodes;
mod mounts_on_nodes;
mod new_hosts;
mod other_systems;
mod package_tools;
mod password_logins;
mod patch_day;
mod plans_elsewhere;
mod random_undos;
mod rejected_configurations;
mod releases_on_nodes;
mod restarted_machines;
mod returning_users;
mod services_on_nodes;
mod sites_on_nodes;
mod sources_on_nodes;
mod sshd_options;
mod stock_modules_on_nodes;
mod storage_on_nodes;
mod sudo_rules;
mod takeovers;
mod undone_changes;
mod undone_runs;
mod unfinished_packages;
mod watched_services;
