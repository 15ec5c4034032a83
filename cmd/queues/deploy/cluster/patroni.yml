# Settings shared by all database machines, for Patroni 4.1. Set each machine's name, addresses, directories
# and passwords through PATRONI_* environment variables.
scope: queues

etcd3:
  hosts: 10.17.1.1:2379,10.17.1.2:2379,10.17.1.3:2379

bootstrap:
  dcs:
    # Patroni promotes only a standby that has every acknowledged commit.
    synchronous_mode: true
    # Block commits while there is no standby. Otherwise the primary's disk would hold the only copy.
    synchronous_mode_strict: true
    # Wait for both standbys while both run, so that Patroni can promote the one that is further ahead.
    # Otherwise the other standby may need a rewind first, and commits would wait for that.
    synchronous_node_count: 2
    # A failed primary is replaced when its lock in etcd expires after ttl seconds, which accounts for most of
    # the failover time.
    ttl: 20
    loop_wait: 2
    retry_timeout: 8
    postgresql:
      # A failed primary rejoins as a standby and discards its unreplicated changes.
      use_pg_rewind: true
      parameters:
        # Commits wait for a failed standby until the primary disconnects it.
        wal_sender_timeout: 3s
        wal_retrieve_retry_interval: 500ms
  initdb:
    - encoding: UTF8
    - data-checksums

postgresql:
  authentication:
    superuser: { username: postgres }
    replication: { username: replicator }
  basebackup:
    checkpoint: fast
  remove_data_directory_on_rewind_failure: true
  parameters:
    unix_socket_directories: ""
  pg_hba:
    - host all all 10.17.0.0/16 scram-sha-256
    - host replication replicator 10.17.0.0/16 scram-sha-256

# Only for this example: a watchdog would reset your machine when Patroni is killed.
watchdog:
  mode: "off"
