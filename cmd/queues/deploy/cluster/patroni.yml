# What all database machines share. The script gives each its name, addresses,
# folders and passwords in PATRONI_* variables.
scope: queues

etcd3:
  hosts: 127.17.0.2:2379

bootstrap:
  dcs:
    # Patroni promotes only a standby that has every acknowledged commit.
    synchronous_mode: true
    # Without a standby commits wait. Otherwise the primary would go on alone,
    # and its disk would hold the only copy.
    synchronous_mode_strict: true
    # A dead primary is replaced when its lock in etcd expires, after ttl
    # seconds. That is most of what clients wait.
    ttl: 20
    loop_wait: 2
    retry_timeout: 8
    postgresql:
      # A dead primary comes back as a standby, without what only it had.
      use_pg_rewind: true
      remove_data_directory_on_rewind_failure: true
  initdb:
    - encoding: UTF8
    - data-checksums

postgresql:
  authentication:
    superuser: { username: postgres }
    replication: { username: replicator }
  basebackup:
    checkpoint: fast
  parameters:
    unix_socket_directories: ""
    # Only for this example: a killed server leaves nothing in /dev/shm.
    dynamic_shared_memory_type: mmap
  pg_hba:
    - host all all 127.0.0.0/8 scram-sha-256
    - host replication replicator 127.0.0.0/8 scram-sha-256

# Only for this example: a watchdog would reset your machine when Patroni is killed.
watchdog:
  mode: "off"
