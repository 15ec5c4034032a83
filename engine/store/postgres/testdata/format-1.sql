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
INSERT INTO saved_format.dedup_entries VALUES (5997265, 6, '74bd9049-d14e-60c7-594e-28983ea3aaa6', 2, 1799179774297, '\x0f9b6df5011249378e2b1d19294cea3e01e5bdb7a89691f0a565', 1799180074297);
INSERT INTO saved_format.dedup_entries VALUES (5997265, 6, '79c8e8cb-636a-2c3c-7b85-374d1299d90e', 4, 1799179774444, '\x747b04e2e1d845c0945b339121f0404e02e5bdb7a89691f0a565', 1799180074444);
INSERT INTO saved_format.dedup_entries VALUES (5997265, 6, '3ac9b21a-32c9-02cc-48bc-b7504eb77dc7', 5, 1799179774571, '\x7a65b3e3755244f1b535e7fc33546d9803a5d9f280b081fd881f', 1799180074571);
INSERT INTO saved_format.deliveries VALUES (5, 1, 1799180373899, -968764485694918510, 1799179773899, 1799179773899, 0, 1, 2, false, NULL, NULL);
INSERT INTO saved_format.deliveries VALUES (5, 2, 1799180374002, 0, 0, 0, 0, 0, 1, false, NULL, NULL);
INSERT INTO saved_format.deliveries VALUES (6, 1, 1799180374372, -163918332311593431, 1799179774372, 1799179774372, 0, 1, 2, false, NULL, NULL);
INSERT INTO saved_format.full_disk VALUES (true, NULL, NULL, 0, '-infinity');
INSERT INTO saved_format.groups VALUES (6, 'ca978112-ca1b-bdca-fac2-31b39a23dc4d', 4, 1, 2, 1, NULL, NULL);
INSERT INTO saved_format.groups VALUES (6, '3e23e816-0039-594a-3389-4f6564e1b134', 5, 3, 1, 0, 2, NULL);
INSERT INTO saved_format.messages VALUES (5, 1, 1799179773777, NULL, NULL, NULL, '\x0134a9bc4dd88740ec85c740a7203d8d120561646d696e00000000', '\x68656c64');
INSERT INTO saved_format.messages VALUES (5, 2, 1799179774002, NULL, NULL, NULL, '\x01a63677c5e1494de99e0b9fdfe1453c580561646d696e00000000', '\x64656c61796564');
INSERT INTO saved_format.messages VALUES (5, 3, 1799179774100, NULL, NULL, NULL, '\x01054028d273474dcd90411d1f103c7cb70561646d696e0000000205636f6c6f7206537472696e6703c3a9', '\x61747472696275746573');
INSERT INTO saved_format.messages VALUES (6, 1, 1799179774297, NULL, 'ca978112-ca1b-bdca-fac2-31b39a23dc4d', NULL, '\x010f9b6df5011249378e2b1d19294cea3e0561646d696e000161013100', '\x68656c64');
INSERT INTO saved_format.messages VALUES (6, 2, 1799179774444, NULL, 'ca978112-ca1b-bdca-fac2-31b39a23dc4d', NULL, '\x01747b04e2e1d845c0945b339121f0404e0561646d696e000161013200', '\x626568696e64');
INSERT INTO saved_format.messages VALUES (6, 3, 1799179774571, NULL, '3e23e816-0039-594a-3389-4f6564e1b134', NULL, '\x017a65b3e3755244f1b535e7fc33546d980561646d696e000162013300', '\x66726565');
INSERT INTO saved_format.messages VALUES (7, 1, 1799179775019, 1799179774857, NULL, '\x01c9d7e2bbae340c3030303030303030303030300975732d656173742d3106736f75726365', '\x01ea3b2431ef5343cb8c062bc429302cc30561646d696e00000000', '\x64656164');
INSERT INTO saved_format.meta VALUES (true, '\x5de11c485f1c57820aba770ed31e3ed32aafbb2bec9f2a2eca2bee9b59758e49', 0, 0, 0, 0);
INSERT INTO saved_format.migrations VALUES (1);
INSERT INTO saved_format.queues VALUES (5, 5, 'b37fc3c9-361e-4673-ad6d-c370c27c0228', 'que_r4jfd2sxptu5', '000000000000', 'us-east-1', 'standard', 0, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a3334353630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a3630303030303030303030302c226578747261223a6e756c6c7d', '\x7b227465616d223a2273686f70227d', 1799179773651, 1799179773651);
INSERT INTO saved_format.queues VALUES (6, 6, 'ef091c24-5453-4443-a4ec-7c54bad38c15', 'que_h4liod77jtca', '000000000000', 'us-east-1', 'line.fifo', 1, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a3334353630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a3630303030303030303030302c226578747261223a6e756c6c7d', '\x6e756c6c', 1799179774202, 1799179774202);
INSERT INTO saved_format.queues VALUES (7, 7, 'f68b0e59-dce9-4875-a868-e9a7dad929fa', 'que_rhbt4iiyebvd', '000000000000', 'us-east-1', 'letters', 0, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a313230393630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a33303030303030303030302c226578747261223a6e756c6c7d', '\x6e756c6c', 1799179774719, 1799179774719);
INSERT INTO saved_format.queues VALUES (8, 8, 'c8b1cfdb-f10a-46d8-b845-29e5ea7cc4dd', 'que_ihjsne26hoor', '000000000000', 'us-east-1', 'source', 0, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a3334353630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a302c2272656472697665223a7b226163636f756e74223a22303030303030303030303030222c22726567696f6e223a2275732d656173742d31222c226e616d65223a226c657474657273222c226d61785f7265636569766573223a317d2c226578747261223a6e756c6c7d', '\x6e756c6c', 1799179774771, 1799179774771);
INSERT INTO saved_format.records VALUES ('\x73746f72652d6964656e74697479', '\x736572766564', 1, '\x7b2269734461746162617365223a747275652c226964223a22636c757374657220373732373431383236323737333437323238322c20646174616261736520352c20736368656d61203136333834227d');
INSERT INTO saved_format.records VALUES ('\x00', '\x73746f72652d6964656e74697479', 2, '\x');
INSERT INTO saved_format.records VALUES ('\x757074696d65', '\x736572766572', 9, '\x7b227365656e223a22323032372d30312d30355432303a30393a33352e3038355a222c2273746f70706564223a747275657d');
INSERT INTO saved_format.records VALUES ('\x00', '\x757074696d65', 10, '\x');
INSERT INTO saved_format.recovery_marker VALUES (true, '724');
INSERT INTO saved_format.states VALUES (5, 5, 1745936892219480034, 5, 1799179774100, 118, '\x05e2aff7a7a68bb49d18050594d1e2bbae340003000076d1cee2bbae340000000000008b9f87bcae3400000000000000000101010000010300008b9f87bcae340203010000000000000094d1e2bbae34cbcfe2bbae340000030100000000000076999ca60e03010000000000007600000000010101000101010000');
INSERT INTO saved_format.states VALUES (6, 5, 5405244713614167915, 6, 1799179774571, 101, '\x05eb9e9fb8dcadd2814b0606ebd4e2bbae340003020065d9d2e2bbae34000000000000e4a287bcae340000000000000000020001000001030000e4a287bcae3401000000000000020100ebd4e2bbae34a4d3e2bbae340000030100000000000065999ca60e03010000000000006500000000020100000201000000');
INSERT INTO saved_format.states VALUES (8, 4, 7471656330659776178, 8, 1799179775019, 0, '\x04b28d99868afba9d8670808abd8e2bbae340001000000ffffffffffffffff7f00000000000089b7c8e0af340000000000000000000000000001000000000001000100000000000089d7e2bbae34c9d7e2bbae34000001010000010100001f999ca60e01010000010100001f00000000000000000100000000');
INSERT INTO saved_format.states VALUES (7, 2, 5887709363449954116, 7, 1799179775019, 31, '\x02c4feb3e98b8fd6da510707abd8e2bbae34000100001f89d7e2bbae3400000000000089e7c6fcb23400000000000000000100000000010189d7e2bbae3401000001010000000000000000000000000000000000010000999ca60e00000000000001000000000000010000000100000000');
INSERT INTO saved_format.sweeps VALUES (1799180373899, 5);
INSERT INTO saved_format.sweeps VALUES (1799180374372, 6);
INSERT INTO saved_format.sweeps VALUES (1799525374857, 8);
INSERT INTO saved_format.sweeps VALUES (1800389374857, 7);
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
