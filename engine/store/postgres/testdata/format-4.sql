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
INSERT INTO saved_format.dedup_entries VALUES (5998519, 8, '74bd9049-d14e-60c7-594e-28983ea3aaa6', 2, 1799555719340, '\x6991c34eb09a4ecd9cbda30f14ba84f601e5bdb7a89691f0a565', 1799556019340);
INSERT INTO saved_format.dedup_entries VALUES (5998519, 8, '79c8e8cb-636a-2c3c-7b85-374d1299d90e', 4, 1799555719618, '\xd94595dc399140cbbd6031e6b30f18f302e5bdb7a89691f0a565', 1799556019618);
INSERT INTO saved_format.dedup_entries VALUES (5998519, 8, '3ac9b21a-32c9-02cc-48bc-b7504eb77dc7', 5, 1799555719768, '\x75c7f90c6fda4658bd16d154e4f0381b03a5d9f280b081fd881f', 1799556019768);
INSERT INTO saved_format.deliveries VALUES (7, 1, 1799556319005, -8817346805379456717, 1799555719005, 1799555719005, 0, 1, 2, false, NULL, NULL);
INSERT INTO saved_format.deliveries VALUES (7, 2, 1799556319069, 0, 0, 0, 0, 0, 1, false, NULL, NULL);
INSERT INTO saved_format.deliveries VALUES (8, 1, 1799556319458, -7306391983992487198, 1799555719458, 1799555719458, 0, 1, 2, false, NULL, NULL);
INSERT INTO saved_format.full_disk VALUES (true, NULL, NULL, 0, '-infinity');
INSERT INTO saved_format.groups VALUES (8, 'ca978112-ca1b-bdca-fac2-31b39a23dc4d', 4, 1, 2, 1, NULL, NULL);
INSERT INTO saved_format.groups VALUES (8, '3e23e816-0039-594a-3389-4f6564e1b134', 5, 3, 1, 0, 2, NULL);
INSERT INTO saved_format.messages VALUES (7, 1, 1799555718909, NULL, NULL, NULL, '\x11b06e25fac9814a368088f9a5a4e4ac480561646d696e00000000b7c5e5d5', '\x68656c64');
INSERT INTO saved_format.messages VALUES (7, 2, 1799555719069, NULL, NULL, NULL, '\x1150c454375ba84b02a9a844f321fdeac90561646d696e000000004fb00c58', '\x64656c61796564');
INSERT INTO saved_format.messages VALUES (7, 3, 1799555719157, NULL, NULL, NULL, '\x11f9d14a35e7484afca4f10a5a4d77244b0561646d696e0000000205636f6c6f7206537472696e6703c3a931bd6fd8', '\x61747472696275746573');
INSERT INTO saved_format.messages VALUES (8, 1, 1799555719340, NULL, 'ca978112-ca1b-bdca-fac2-31b39a23dc4d', NULL, '\x116991c34eb09a4ecd9cbda30f14ba84f60561646d696e000161013100da64ebac', '\x68656c64');
INSERT INTO saved_format.messages VALUES (8, 2, 1799555719618, NULL, 'ca978112-ca1b-bdca-fac2-31b39a23dc4d', NULL, '\x11d94595dc399140cbbd6031e6b30f18f30561646d696e00016101320015cc629e', '\x626568696e64');
INSERT INTO saved_format.messages VALUES (8, 3, 1799555719768, NULL, '3e23e816-0039-594a-3389-4f6564e1b134', NULL, '\x1175c7f90c6fda4658bd16d154e4f0381b0561646d696e0001620133004af378c5', '\x66726565');
INSERT INTO saved_format.messages VALUES (9, 1, 1799555720397, 1799555720110, NULL, '\x01c4c884efaf340c3030303030303030303030300975732d656173742d3106736f75726365000096a2a3eb07', '\x1148d9934b7a76490d8c302cf0d5ada2e40561646d696e000000004c73795f', '\x64656164');
INSERT INTO saved_format.meta VALUES (true, '\xaf99cd259c6d563c1d64e6a5b515a237a17ead3ac0d1012fa50e0df366132a9a', 0, 0, 0, 0);
INSERT INTO saved_format.migrations VALUES (1);
INSERT INTO saved_format.migrations VALUES (2);
INSERT INTO saved_format.migrations VALUES (3);
INSERT INTO saved_format.migrations VALUES (4);
INSERT INTO saved_format.queues VALUES (7, 7, 'b556b592-e918-4c81-83c9-c6897d6a6a79', 'que_hbkzqixkyzu5', '000000000000', 'us-east-1', 'standard', 0, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a3334353630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a3630303030303030303030302c226578747261223a6e756c6c2c226163636573735f636865636b73756d223a3635323233313331322c22636865636b73756d223a3137333330353337377d', '\x7b227465616d223a2273686f70227d', 1799555718793, 1799555718793);
INSERT INTO saved_format.queues VALUES (8, 8, '001135fa-a73b-439a-a33a-ed6cdae85949', 'que_26ox2mgixcyv', '000000000000', 'us-east-1', 'line.fifo', 1, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a3334353630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a3630303030303030303030302c226578747261223a6e756c6c2c226163636573735f636865636b73756d223a3633343132353339312c22636865636b73756d223a3437323933323436317d', '\x6e756c6c', 1799555719249, 1799555719249);
INSERT INTO saved_format.queues VALUES (9, 9, '5d39e987-76a8-412b-be38-28bc10443d83', 'que_m5ojxydczqe3', '000000000000', 'us-east-1', 'letters', 0, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a313230393630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a33303030303030303030302c226578747261223a6e756c6c2c226163636573735f636865636b73756d223a3633343132353339312c22636865636b73756d223a333631363036303633377d', '\x6e756c6c', 1799555719943, 1799555719943);
INSERT INTO saved_format.queues VALUES (10, 10, 'a4b5b9d6-e9fa-41c2-929b-f36a7b623068', 'que_suenz7jmfhpn', '000000000000', 'us-east-1', 'source', 0, false, '\x7b2264656c6179223a302c226d61785f6d6573736167655f6279746573223a313034383537362c22726574656e74696f6e223a3334353630303030303030303030302c22726563656976655f77616974223a302c227669736962696c6974795f74696d656f7574223a302c2272656472697665223a7b226163636f756e74223a22303030303030303030303030222c22726567696f6e223a2275732d656173742d31222c226e616d65223a226c657474657273222c226d61785f7265636569766573223a317d2c226578747261223a6e756c6c2c226163636573735f636865636b73756d223a3633343132353339312c22636865636b73756d223a323431313135393636357d', '\x6e756c6c', 1799555719957, 1799555719957);
INSERT INTO saved_format.records VALUES ('\x73746f72652d6964656e74697479', '\x736572766564', 1, '\x7b226964223a22636c757374657220373732393033323934383036373139323836332c20646174616261736520352c20736368656d61203136333834222c2269734578616374223a747275657d');
INSERT INTO saved_format.records VALUES ('\x00', '\x73746f72652d6964656e74697479', 2, '\x');
INSERT INTO saved_format.records VALUES ('\x776974686f75742d6b657973', '\x736572766564', 3, '\x74727565');
INSERT INTO saved_format.records VALUES ('\x00', '\x776974686f75742d6b657973', 4, '\x');
INSERT INTO saved_format.records VALUES ('\x757074696d65', '\x736572766572', 11, '\x7b227365656e223a22323032372d30312d31305430343a33353a32302e3436335a222c2273746f70706564223a747275657d');
INSERT INTO saved_format.records VALUES ('\x00', '\x757074696d65', 12, '\x');
INSERT INTO saved_format.recovery_marker VALUES (true, '724');
INSERT INTO saved_format.states VALUES (7, 5, 2105415397764690429, 7, 1799555719157, 130, '\x05fde39bc3e384fc9b1d0707f5bf84efaf34000300008201fdbd84efaf340000000000009d8ea9efaf3400000000000000000101010000010300009d8ea9efaf3402030100000000000000f5bf84efaf34ddbe84efaf34000003010000000000002293cda60e03010000000000002200000000010101000101010000');
INSERT INTO saved_format.states VALUES (8, 5, 5541269728759856210, 8, 1799555719768, 113, '\x05d2f8ecdad9eea2f34c0808d8c484efaf340003020071acc184efaf34000000000000e291a9efaf340000000000000000020001000001030000e291a9efaf3401000000000000020100d8c484efaf34a2c284efaf34000003010000000000000e93cda60e03010000000000000e00000000020100000201000000');
INSERT INTO saved_format.states VALUES (10, 4, 2191290634794825717, 10, 1799555720397, 0, '\x04f5efd7f48ee7c1b41e0a0acdc984efaf340001000000ffffffffffffffff7f000000000000aea7ea93b13400000000000000000000000000010000000000010001000000000000aec784efaf34c4c884efaf34000001010000010100000493cda60e01010000010100000400000000000000000100000000');
INSERT INTO saved_format.states VALUES (9, 2, 3277443765357295215, 9, 1799555720397, 35, '\x02efecc2ebd6b7f4bd2d0909cdc984efaf340001000023aec784efaf34000000000000aed7e8afb434000000000000000001000000000101aec784efaf340100000101000000000000000000000000000000000001000093cda60e00000000000001000000000000010000000100000000');
INSERT INTO saved_format.sweeps VALUES (1799556319005, 7);
INSERT INTO saved_format.sweeps VALUES (1799556319458, 8);
INSERT INTO saved_format.sweeps VALUES (1799901320110, 10);
INSERT INTO saved_format.sweeps VALUES (1800765320110, 9);
SELECT pg_catalog.setval('saved_format.number', 12, true);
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
