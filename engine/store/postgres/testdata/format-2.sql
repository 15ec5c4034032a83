SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE SCHEMA saved_format;
CREATE FUNCTION saved_format.resize_reserve(bytes bigint) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'saved_format', 'pg_temp'
    SET lock_timeout TO '100ms'
    AS $$
begin
  if bytes = 0 then
    drop table if exists reserve;
    return true;
  end if;
  begin
    lock table reserve; -- a dump holds a lock on it, so fail before there is a new table
  exception when undefined_table then
  end;
  create unlogged table reserve_next (filler bigint) with (fillfactor = 10, autovacuum_enabled = off, vacuum_truncate = off);
  create unlogged table reserve_margin (filler bigint) with (fillfactor = 10);
  begin
    insert into reserve_next select generate_series(1, bytes / 8192 * 22); -- 22 rows fill a tenth of a page
    insert into reserve_margin select generate_series(1, 256 * 22);
    raise 'undo the rows, and keep their pages';
  exception
    when raise_exception then
    when disk_full then
      drop table reserve_next, reserve_margin;
      return false;
  end;
  drop table if exists reserve, reserve_margin;
  alter table reserve_next rename to reserve;
  return true;
end $$;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE saved_format.active_moves (
    queue bigint NOT NULL
);
CREATE TABLE saved_format.chunks (
    body uuid NOT NULL,
    n bigint NOT NULL,
    data bytea NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000', vacuum_truncate=off, toast.autovacuum_vacuum_scale_factor='0', toast.autovacuum_vacuum_threshold='50000', toast.autovacuum_vacuum_cost_delay='0', toast.vacuum_truncate=off, toast.vacuum_index_cleanup='on');
ALTER TABLE ONLY saved_format.chunks ALTER COLUMN data SET STORAGE EXTERNAL;
CREATE TABLE saved_format.confirmations (
    id bigint NOT NULL
);
CREATE TABLE saved_format.dedup_entries (
    generation bigint NOT NULL,
    epoch bigint NOT NULL,
    key uuid NOT NULL,
    version bigint NOT NULL,
    at bigint NOT NULL,
    value bytea NOT NULL,
    until bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off, vacuum_index_cleanup='on', toast.vacuum_truncate=off, toast.vacuum_index_cleanup='on');
CREATE TABLE saved_format.deleted_queues (
    revision bigint NOT NULL,
    number bigint NOT NULL,
    name bytea,
    deleted bigint NOT NULL
);
CREATE TABLE saved_format.deliveries (
    epoch bigint NOT NULL,
    id bigint NOT NULL,
    due bigint,
    stamp bigint NOT NULL,
    first bigint NOT NULL,
    received bigint NOT NULL,
    previous bigint NOT NULL,
    receives bigint NOT NULL,
    place smallint NOT NULL,
    touched boolean NOT NULL,
    group_key uuid,
    list uuid
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off, vacuum_index_cleanup='on');
CREATE TABLE saved_format.full_disk (
    one boolean DEFAULT true NOT NULL,
    draining timestamp with time zone,
    since timestamp with time zone,
    bytes bigint DEFAULT 0 NOT NULL,
    refill timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    CONSTRAINT full_disk_one_check CHECK (one)
);
CREATE TABLE saved_format.garbage (
    epoch bigint NOT NULL,
    at bigint DEFAULT (EXTRACT(epoch FROM clock_timestamp()) * (1000)::numeric) NOT NULL,
    next_id bigint DEFAULT 0 NOT NULL,
    next_group uuid DEFAULT '00000000-0000-0000-0000-000000000000'::uuid NOT NULL
);
CREATE TABLE saved_format.groups (
    epoch bigint NOT NULL,
    group_key uuid NOT NULL,
    version bigint NOT NULL,
    head bigint NOT NULL,
    members bigint NOT NULL,
    hidden bigint NOT NULL,
    "position" bigint,
    emptied bigint
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off, vacuum_index_cleanup='on');
CREATE TABLE saved_format.history (
    queue bigint NOT NULL,
    step bigint NOT NULL,
    start bigint NOT NULL,
    points bytea NOT NULL
);
CREATE TABLE saved_format.leases (
    name bytea NOT NULL,
    holder bytea NOT NULL,
    until bigint NOT NULL
);
CREATE TABLE saved_format.messages (
    epoch bigint NOT NULL,
    id bigint NOT NULL,
    arrived bigint NOT NULL,
    sent bigint,
    group_key uuid,
    origin bytea,
    meta bytea NOT NULL,
    body bytea NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off, vacuum_index_cleanup='on', toast.vacuum_truncate=off, toast.vacuum_index_cleanup='on');
ALTER TABLE ONLY saved_format.messages ALTER COLUMN body SET STORAGE EXTERNAL;
CREATE TABLE saved_format.meta (
    one boolean DEFAULT true NOT NULL,
    secret bytea NOT NULL,
    horizon bigint DEFAULT 0 NOT NULL,
    renewed bigint DEFAULT 0 NOT NULL,
    ahead bigint DEFAULT 0 NOT NULL,
    doubted bigint DEFAULT 0 NOT NULL,
    CONSTRAINT meta_one_check CHECK (one)
);
CREATE TABLE saved_format.migrations (
    number integer NOT NULL
);
CREATE TABLE saved_format.minutes (
    queue bigint NOT NULL,
    minute bigint NOT NULL,
    statistics bytea NOT NULL
);
CREATE TABLE saved_format.move_tasks (
    queue bigint NOT NULL,
    version bigint NOT NULL,
    stepped bigint NOT NULL,
    due bigint NOT NULL,
    tasks bytea NOT NULL
);
CREATE TABLE saved_format.nodes (
    id bigint NOT NULL,
    name text NOT NULL,
    version text NOT NULL,
    listens boolean NOT NULL,
    revision bigint DEFAULT 0 NOT NULL,
    expires timestamp with time zone NOT NULL
);
CREATE SEQUENCE saved_format.number
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
CREATE TABLE saved_format.queues (
    number bigint NOT NULL,
    revision bigint NOT NULL,
    id uuid NOT NULL,
    slug text NOT NULL,
    account text NOT NULL COLLATE pg_catalog."C",
    region text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    kind smallint NOT NULL,
    dedup_per_group boolean NOT NULL,
    settings bytea NOT NULL,
    tags bytea NOT NULL,
    created bigint NOT NULL,
    modified bigint NOT NULL
);
CREATE TABLE saved_format.records (
    kind bytea NOT NULL,
    key bytea NOT NULL,
    version bigint NOT NULL,
    value bytea NOT NULL
);
CREATE UNLOGGED TABLE saved_format.recovery_marker (
    one boolean DEFAULT true NOT NULL,
    writer xid DEFAULT (pg_current_xact_id())::xid NOT NULL,
    CONSTRAINT recovery_marker_one_check CHECK (one)
);
CREATE TABLE saved_format.states (
    queue bigint NOT NULL,
    version bigint NOT NULL,
    token bigint NOT NULL,
    epoch bigint NOT NULL,
    latest bigint NOT NULL,
    bytes bigint NOT NULL,
    data bytea NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off, vacuum_index_cleanup='on', toast.vacuum_truncate=off, toast.vacuum_index_cleanup='on');
CREATE TABLE saved_format.sweeps (
    at bigint NOT NULL,
    queue bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off, vacuum_index_cleanup='on');
CREATE TABLE saved_format.uploads (
    body uuid NOT NULL,
    queue bigint DEFAULT 0 NOT NULL,
    chunks bigint DEFAULT 0 NOT NULL,
    bytes bigint DEFAULT 0 NOT NULL,
    until bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000', vacuum_truncate=off);
INSERT INTO saved_format.dedup_entries VALUES (5997265, 6, '74bd9049-d14e-60c7-594e-28983ea3aaa6', 2, 1799179786329, '\xb6bddddb0763441bbeabf67c17ccc48201e5bdb7a89691f0a565', 1799180086329);
INSERT INTO saved_format.dedup_entries VALUES (5997265, 6, '79c8e8cb-636a-2c3c-7b85-374d1299d90e', 4, 1799179786655, '\xa0b875296f1d4ba69e0053d331c3ae6602e5bdb7a89691f0a565', 1799180086655);
INSERT INTO saved_format.dedup_entries VALUES (5997265, 6, '3ac9b21a-32c9-02cc-48bc-b7504eb77dc7', 5, 1799179786804, '\xd4f9508946754639bf8993d9b1c74b7603a5d9f280b081fd881f', 1799180086804);
INSERT INTO saved_format.deliveries VALUES (5, 1, 1799180385476, -2473507869461064702, 1799179785476, 1799179785476, 0, 1, 2, false, NULL, NULL);
INSERT INTO saved_format.deliveries VALUES (5, 2, 1799180385655, 0, 0, 0, 0, 0, 1, false, NULL, NULL);
INSERT INTO saved_format.deliveries VALUES (6, 1, 1799180386480, -2320422733412000149, 1799179786480, 1799179786480, 0, 1, 2, false, NULL, NULL);
INSERT INTO saved_format.full_disk VALUES (true, NULL, NULL, 0, '-infinity');
INSERT INTO saved_format.groups VALUES (6, 'ca978112-ca1b-bdca-fac2-31b39a23dc4d', 4, 1, 2, 1, NULL, NULL);
INSERT INTO saved_format.groups VALUES (6, '3e23e816-0039-594a-3389-4f6564e1b134', 5, 3, 1, 0, 2, NULL);
INSERT INTO saved_format.messages VALUES (5, 1, 1799179785294, NULL, NULL, NULL, '\x112ce4327a2beb474aa0b2335c254bc5310561646d696e00000000ffb619ee', '\x68656c64');
INSERT INTO saved_format.messages VALUES (5, 2, 1799179785655, NULL, NULL, NULL, '\x1198f40b1b52db477082124a83ef3d584b0561646d696e0000000089bd9091', '\x64656c61796564');
INSERT INTO saved_format.messages VALUES (5, 3, 1799179785917, NULL, NULL, NULL, '\x1173e5dc54cc934a1b91592092fe87bcaf0561646d696e0000000205636f6c6f7206537472696e6703c3a9b0c56e40', '\x61747472696275746573');
INSERT INTO saved_format.messages VALUES (6, 1, 1799179786329, NULL, 'ca978112-ca1b-bdca-fac2-31b39a23dc4d', NULL, '\x11b6bddddb0763441bbeabf67c17ccc4820561646d696e0001610131000cf3b170', '\x68656c64');
INSERT INTO saved_format.messages VALUES (6, 2, 1799179786655, NULL, 'ca978112-ca1b-bdca-fac2-31b39a23dc4d', NULL, '\x11a0b875296f1d4ba69e0053d331c3ae660561646d696e00016101320065a62b53', '\x626568696e64');
INSERT INTO saved_format.messages VALUES (6, 3, 1799179786804, NULL, '3e23e816-0039-594a-3389-4f6564e1b134', NULL, '\x11d4f9508946754639bf8993d9b1c74b760561646d696e0001620133004a50414f', '\x66726565');
INSERT INTO saved_format.messages VALUES (7, 1, 1799179787777, 1799179787400, NULL, '\x01e3bae3bbae340c3030303030303030303030300975732d656173742d3106736f757263650000fc80bdad08', '\x117741c8250d5a4affb17a4499242dec720561646d696e0000000015be4e17', '\x64656164');
INSERT INTO saved_format.meta VALUES (true, '\x49fe13f1990793e512d06e8ee5415654bc0fff4c23ed19ebd8aac4bae537afd1', 0, 0, 0, 0);
INSERT INTO saved_format.migrations VALUES (1);
INSERT INTO saved_format.migrations VALUES (2);
INSERT INTO saved_format.queues VALUES (5, 5, '5cfe8b3e-cd61-47cc-b748-c4fb0c0bd268', 'que_mi7szxwk6jks', '000000000000', 'us-east-1', 'standard', 0, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a3334353630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a3630303030303030303030302c226578747261223a6e756c6c7d', '\x7b227465616d223a2273686f70227d', 1799179784957, 1799179784957);
INSERT INTO saved_format.queues VALUES (6, 6, '8f598ae8-a7c9-4f80-acdb-8f5f892dc295', 'que_rlqfau6g2chg', '000000000000', 'us-east-1', 'line.fifo', 1, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a3334353630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a3630303030303030303030302c226578747261223a6e756c6c7d', '\x6e756c6c', 1799179786089, 1799179786089);
INSERT INTO saved_format.queues VALUES (7, 7, '20c58280-93ea-4e10-9d42-d93c8ea45f31', 'que_57ed5helflje', '000000000000', 'us-east-1', 'letters', 0, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a313230393630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a33303030303030303030302c226578747261223a6e756c6c7d', '\x6e756c6c', 1799179787099, 1799179787099);
INSERT INTO saved_format.queues VALUES (8, 8, 'ee2ffc64-7980-4204-b7e5-019cf890401d', 'que_26c6bty7bfj7', '000000000000', 'us-east-1', 'source', 0, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a3334353630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a302c2272656472697665223a7b226163636f756e74223a22303030303030303030303030222c22726567696f6e223a2275732d656173742d31222c226e616d65223a226c657474657273222c226d61785f7265636569766573223a317d2c226578747261223a6e756c6c7d', '\x6e756c6c', 1799179787113, 1799179787113);
INSERT INTO saved_format.records VALUES ('\x73746f72652d6964656e74697479', '\x736572766564', 1, '\x7b2269734461746162617365223a747275652c226964223a22636c757374657220373732373431383239393837363939383936392c20646174616261736520352c20736368656d61203136333834227d');
INSERT INTO saved_format.records VALUES ('\x00', '\x73746f72652d6964656e74697479', 2, '\x');
INSERT INTO saved_format.records VALUES ('\x757074696d65', '\x736572766572', 9, '\x7b227365656e223a22323032372d30312d30355432303a30393a34372e3838395a222c2273746f70706564223a747275657d');
INSERT INTO saved_format.records VALUES ('\x00', '\x757074696d65', 10, '\x');
INSERT INTO saved_format.recovery_marker VALUES (true, '724');
INSERT INTO saved_format.states VALUES (5, 5, 6103629725626488083, 5, 1799179785917, 130, '\x0593aaeda3dadc9cda540505bdade3bbae34000300008201cea8e3bbae34000000000000c4f987bcae340000000000000000010101000001030000c4f987bcae3402030100000000000000bdade3bbae3484aae3bbae34000003010000000000008201999ca60e0301000000000000820100000000010101000101010000');
INSERT INTO saved_format.states VALUES (6, 5, 6189725177076026047, 6, 1799179786804, 113, '\x05bf95a2a790c894f3550606b4b4e3bbae340003020071d9b0e3bbae34000000000000b08188bcae340000000000000000020001000001030000b08188bcae3401000000000000020100b4b4e3bbae34f0b1e3bbae340000030100000000000071999ca60e03010000000000007100000000020100000201000000');
INSERT INTO saved_format.states VALUES (8, 4, 8439843066719626970, 8, 1799179787777, 0, '\x04dacdf7fed891969075080881bce3bbae340001000000ffffffffffffffff7f0000000000008899c9e0af340000000000000000000000000001000000000001000100000000000088b9e3bbae34e3bae3bbae340000010100000101000023999ca60e01010000010100002300000000000000000100000000');
INSERT INTO saved_format.states VALUES (7, 2, 5818829279560344505, 7, 1799179787777, 35, '\x02b9c7d8c6e7cca8e050070781bce3bbae34000100002388b9e3bbae3400000000000088c9c7fcb23400000000000000000100000000010188b9e3bbae3401000001010000000000000000000000000000000000010000999ca60e00000000000001000000000000010000000100000000');
INSERT INTO saved_format.sweeps VALUES (1799180385476, 5);
INSERT INTO saved_format.sweeps VALUES (1799180386480, 6);
INSERT INTO saved_format.sweeps VALUES (1799525387400, 8);
INSERT INTO saved_format.sweeps VALUES (1800389387400, 7);
SELECT pg_catalog.setval('saved_format.number', 10, true);
ALTER TABLE ONLY saved_format.active_moves
    ADD CONSTRAINT active_moves_pkey PRIMARY KEY (queue);
ALTER TABLE ONLY saved_format.chunks
    ADD CONSTRAINT chunks_pkey PRIMARY KEY (body, n);
ALTER TABLE ONLY saved_format.confirmations
    ADD CONSTRAINT confirmations_pkey PRIMARY KEY (id);
ALTER TABLE ONLY saved_format.dedup_entries
    ADD CONSTRAINT dedup_entries_pkey PRIMARY KEY (generation, epoch, key, version);
ALTER TABLE ONLY saved_format.deleted_queues
    ADD CONSTRAINT deleted_queues_pkey PRIMARY KEY (revision);
ALTER TABLE ONLY saved_format.deliveries
    ADD CONSTRAINT deliveries_pkey PRIMARY KEY (epoch, id);
ALTER TABLE ONLY saved_format.full_disk
    ADD CONSTRAINT full_disk_pkey PRIMARY KEY (one);
ALTER TABLE ONLY saved_format.garbage
    ADD CONSTRAINT garbage_pkey PRIMARY KEY (at, epoch);
ALTER TABLE ONLY saved_format.groups
    ADD CONSTRAINT groups_pkey PRIMARY KEY (epoch, group_key, version);
ALTER TABLE ONLY saved_format.history
    ADD CONSTRAINT history_pkey PRIMARY KEY (queue, step, start);
ALTER TABLE ONLY saved_format.leases
    ADD CONSTRAINT leases_pkey PRIMARY KEY (name);
ALTER TABLE ONLY saved_format.messages
    ADD CONSTRAINT messages_pkey PRIMARY KEY (epoch, id);
ALTER TABLE ONLY saved_format.meta
    ADD CONSTRAINT meta_pkey PRIMARY KEY (one);
ALTER TABLE ONLY saved_format.migrations
    ADD CONSTRAINT migrations_pkey PRIMARY KEY (number);
ALTER TABLE ONLY saved_format.minutes
    ADD CONSTRAINT minutes_pkey PRIMARY KEY (queue, minute);
ALTER TABLE ONLY saved_format.move_tasks
    ADD CONSTRAINT move_tasks_pkey PRIMARY KEY (queue, version);
ALTER TABLE ONLY saved_format.nodes
    ADD CONSTRAINT nodes_pkey PRIMARY KEY (id);
ALTER TABLE ONLY saved_format.queues
    ADD CONSTRAINT queues_pkey PRIMARY KEY (number);
ALTER TABLE ONLY saved_format.records
    ADD CONSTRAINT records_pkey PRIMARY KEY (kind, key);
ALTER TABLE ONLY saved_format.recovery_marker
    ADD CONSTRAINT recovery_marker_pkey PRIMARY KEY (one);
ALTER TABLE ONLY saved_format.states
    ADD CONSTRAINT states_pkey PRIMARY KEY (queue, version);
ALTER TABLE ONLY saved_format.sweeps
    ADD CONSTRAINT sweeps_pkey PRIMARY KEY (at, queue);
ALTER TABLE ONLY saved_format.uploads
    ADD CONSTRAINT uploads_pkey PRIMARY KEY (body);
CREATE INDEX deleted_queues_name ON saved_format.deleted_queues USING btree (name, revision) WHERE (name IS NOT NULL);
CREATE INDEX deliveries_due ON saved_format.deliveries USING btree (epoch, due, id) WHERE (due IS NOT NULL);
CREATE INDEX deliveries_list ON saved_format.deliveries USING btree (epoch, list, id) WHERE (list IS NOT NULL);
CREATE INDEX groups_empty ON saved_format.groups USING btree (emptied) WHERE (emptied IS NOT NULL);
CREATE INDEX groups_ready ON saved_format.groups USING btree (epoch, "position") WHERE ("position" IS NOT NULL);
CREATE INDEX messages_aged ON saved_format.messages USING btree (epoch, sent, id) WHERE (sent IS NOT NULL);
CREATE INDEX messages_group ON saved_format.messages USING btree (epoch, group_key, id) WHERE (group_key IS NOT NULL);
CREATE INDEX minutes_old ON saved_format.minutes USING btree (minute, queue) WHERE (minute > 0);
CREATE INDEX queues_list ON saved_format.queues USING btree (account, region, name) WHERE (kind >= 0);
CREATE UNIQUE INDEX queues_name ON saved_format.queues USING btree (name, account, region) WHERE (name <> ''::text);
CREATE INDEX queues_revision ON saved_format.queues USING btree (revision) WHERE (revision > 0);
CREATE INDEX uploads_end ON saved_format.uploads USING btree (until) WHERE (until > 0);
