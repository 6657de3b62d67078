# The packages and paths of PostgreSQL on each system.

load("@stock//lib/systems.star", "base_system", "for_system")

# The version of PostgreSQL in each release of Debian and Ubuntu.
PACKAGED = {
    "debian 11": 13, "debian 12": 15, "debian 13": 17,
    "ubuntu 20": 12, "ubuntu 22": 14, "ubuntu 24": 16, "ubuntu 25": 17, "ubuntu 26": 18,
}

# Settings that the server reads only when it starts.
AT_START = """
    archive_mode autovacuum_freeze_max_age autovacuum_max_workers autovacuum_multixact_freeze_max_age
    autovacuum_worker_slots bonjour bonjour_name cluster_name commit_timestamp_buffers config_file data_directory
    data_sync_retry dynamic_shared_memory_type event_source external_pid_file hba_file hot_standby huge_page_size
    huge_pages ident_file ignore_invalid_pages io_max_combine_limit io_max_concurrency io_method jit_provider
    listen_addresses logging_collector max_active_replication_origins max_connections max_files_per_process
    max_locks_per_transaction max_logical_replication_workers max_notify_queue_pages max_pred_locks_per_transaction
    max_prepared_transactions max_replication_slots max_wal_senders max_worker_processes min_dynamic_shared_memory
    multixact_member_buffers multixact_offset_buffers notify_buffers old_snapshot_threshold port recovery_target
    recovery_target_action recovery_target_inclusive recovery_target_lsn recovery_target_name recovery_target_time
    recovery_target_timeline recovery_target_xid reserved_connections serializable_buffers shared_buffers
    shared_memory_type shared_preload_libraries subtransaction_buffers superuser_reserved_connections
    track_activity_query_size track_commit_timestamp transaction_buffers unix_socket_directories unix_socket_group
    unix_socket_permissions wal_buffers wal_decode_buffer_size wal_level wal_log_hints cron.database_name cron.host
    cron.max_running_jobs cron.use_background_workers pg_prewarm.autoprewarm pg_stat_statements.max
""".split()

# `installation` has the resources that bring the server.
def find_layout(config):
    if config.suil.family not in ["debian", "redhat"]:
        fail("postgresql: the family `%s` is not supported, expected debian or redhat" % config.suil.family)
    return on_debian(config) if config.suil.family == "debian" else on_redhat(config)

def on_debian(config):
    version = config.version or for_system(config, "postgresql", PACKAGED, "`postgresql.version`")
    packaged = PACKAGED.get("%s %s" % (base_system(config), config.suil.release))
    name = "postgresql" if version == packaged else "postgresql-%d" % version
    return struct(
        installation = [package(name), service("postgresql", enabled = True)],
        folder = "/etc/postgresql/%d/main" % version,
        programs = "/usr/lib/postgresql/%d/bin" % version,
        data = "/var/lib/postgresql/%d/main" % version,
        password_file = "/etc/postgresql/%d/main/suil-replica.pgpass" % version,
        unit = "postgresql@%d-main" % version,
    )

# Follows the documentation of RHEL.
def on_redhat(config):
    # EL 8 has version 10, and the packages of Amazon Linux have other names.
    for_system(config, "postgresql", {"el 9": True, "el 10": True, "fedora": True})
    if config.version:
        fail("postgresql: `version` is for Debian and Ubuntu; " +
             "on RHEL, choose the version with a repository or module stream")
    folder = "/var/lib/pgsql/data"
    main = folder + "/postgresql.conf"
    made = command("create the PostgreSQL server's files", run = "postgresql-setup --initdb", creates = main)
    parts = directory(folder + "/conf.d", owner = "postgres", group = "postgres", mode = "0700")
    include = line(main, line = "include_dir = 'conf.d'", match = "^include_dir\\b", needs = [made])
    installation = [package("postgresql-server", "postgresql-contrib"), made, parts, include]
    paths = {"folder": folder, "programs": "/usr/bin", "data": folder}
    paths["password_file"] = "/var/lib/pgsql/suil-replica.pgpass"
    return struct(installation = installation, unit = "postgresql", **paths)
