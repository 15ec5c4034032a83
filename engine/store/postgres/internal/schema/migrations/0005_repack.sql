-- A node recognizes a loaded dump by the xmin of the first migration's row. pg_repack would change that too, but it
-- skips a table without a unique key of non-null columns.
alter table migrations drop constraint migrations_pkey, alter number drop not null, add unique (number);
