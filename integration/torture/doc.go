// Torture tries to make the server break its promises, and says what it found.
//
// It runs the real binary, as it is built for users, in parts:
//
//   - crash: clients of every kind work while the server is killed again and
//     again, at random moments and at chosen ones, and started on the same data.
//   - consumers: SQS, the Queues API, a subscription and a function compete for a
//     standard and a FIFO queue while the server is killed. After each start all
//     four must get messages. At the end the subscriptions alone must empty the
//     queues; in short, only what is visible in the standard queue.
//   - points: short scripts are killed at each system call that changes a
//     file or answers a client: dead letters, move tasks, purges and deletions,
//     and the removal of what those leave. With -short, only at some calls.
//   - power: everything that the server writes is recorded, and the data folder
//     is built as a power cut could have left it, at many moments, with unsynced
//     writes present, missing, partial, reordered or torn.
//   - faults: system calls fail: a full disk, a broken one, a failing
//     sync, a read that fails or is short.
//   - backup: the server, or the client, is killed while a copy is made, and
//     every copy that was finished is restored. Then the power of both is cut:
//     the data is as in power, an acknowledged copy exists and is complete,
//     and one that was not finished is refused.
//   - encrypted-crash, encrypted-power, encrypted-faults, encrypted-backup: a third
//     of those parts again, with a key file whose keys rotate, and with bodies of some
//     MiB over SQS and as streams. Kills come in the middle of uploads, and clients
//     abandon some. Every message must have its whole body, and no chunk may outlast
//     the sweep without a message. No file, image, copy or log line may show plain text.
//   - overload: more clients, larger messages and slower peers than a server has
//     room for. Honest clients must go on, and memory and WAL stay bounded.
//   - surroundings: the server's environment misbehaves, all at once and in
//     random order. The reader of its log hangs, is slow or has gone; a
//     neighbour fills its small disk again and again; it has 256 MiB of memory and
//     few files. Now and then the disk hangs, another process locks the data or
//     idle connections take all files. The server is killed, stopped and started
//     again in the middle of it. Nothing may be lost, removals go on, and readiness
//     shows each outage, and its end, within five seconds.
//   - postgres: the clients of crash give each call to any of several nodes over
//     one PostgreSQL. The database's disk runs full until publishes are refused, and
//     in the long form also until PostgreSQL panics. The power is cut just after a
//     publish: all nodes and the database die together, and its ext4 drops every
//     write that is still in the kernel's memory. No write is torn. Both need root,
//     and the short form has them only with -fault=disk.
//     Nodes are killed, frozen and cut off. The database is killed
//     and started again, then killed and replaced by its synchronous standby. After
//     each fault every node must do real work again. At the end an asynchronous
//     standby is promoted, and the check must find the loss. It runs only when
//     asked for, with PostgreSQL's programs from QUEUES_TEST_POSTGRES_BIN.
//     Partitions rise meanwhile, the nodes have different numbers of workers, and the
//     rivals of the part consumers work too. A node is also slowed, and a lock is held.
//     The part encrypted-postgres does the same with keys and large bodies.
//   - soak: the clients of crash, and some that come and go, for hours on one
//     server, which also pushes, keeps history and has an alarm. Nothing may grow.
//     It runs only when asked for.
//
// The clients of crash also work in power, faults, backup, surroundings, postgres
// and soak. Some of them publish to a standard and a FIFO topic, with three queues each. No
// publish may be in some of its queues only, and FIFO order must hold in each.
//
// What clients saw and what is then in the store is judged by package history.
// A violation is an exit status of 1, and its evidence is kept: the data folder
// or its image, and the whole history, one event a line, in history.jsonl.gz.
// The seed that is printed repeats the choices of a run, though not the timing
// of its processes.
package main
