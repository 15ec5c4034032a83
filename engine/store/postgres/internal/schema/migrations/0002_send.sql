-- The function send obeys the tags that lift limits, and refuses a queue that encrypts.

-- The value of a tag in seconds or bytes, as in engine/extended_limits.go; null if it is missing or
-- invalid. It looks at bytes, since other tags may have characters that jsonb refuses.
create function send_limit(tags bytea, key text, units jsonb, low bigint, high bigint) returns bigint language plpgsql immutable as $$
declare
  part text[] := regexp_match(encode(tags, 'escape') collate "C", '[{,]"' || key || '":"([0-9]+)([A-Za-z]*)"');
  n    numeric := part[1]::numeric * (units -> part[2])::numeric;
begin
  return case when n between low and high then n end;
end $$;

-- Whether nodes encrypt the messages of a queue. The first node with a key file makes a data key.
create function send_encrypts(extra jsonb) returns boolean language plpgsql stable set enable_seqscan = off as $$
begin
  if coalesce(extra ->> 'KmsMasterKeyId', '') = '' and extra ->> 'SqsManagedSseEnabled' = 'false' then
    return false;
  end if;
  return exists (select from record where kind = 'data-key');
end $$;

create or replace function send(
  queue text, body text, group_id text default null, deduplication_id text default null, delay_seconds int default null,
  attributes jsonb default null, trace_header text default null, account text default null, region text default null
) returns uuid language plpgsql security definer as $$
declare
  q        record := send_queue(queue collate "C", account, region);
  fifo     boolean := q.kind = 1;
  settings jsonb := convert_from(q.settings, 'UTF8'); -- codec.EncodeSettings
  most     bigint := nullif((settings -> 'max_message_bytes')::bigint, 0);
  longest  int := 900;
  size     int := octet_length(convert_to(body, 'UTF8'));
  id       uuid := gen_random_uuid();
  fault    text;
begin
  if send_encrypts(settings -> 'extra') then
    raise object_not_in_prerequisite_state using
      message = format('the queue "%s" encrypts its messages, and a send in SQL would store plain text', q.name),
      hint = 'Use SendMessage, or set the queue''s SqsManagedSseEnabled to false and remove its KmsMasterKeyId.';
  end if;
  if position('"queues:'::bytea in q.tags) > 0 then
    most := coalesce(send_limit(q.tags, 'queues:max-size', '{"": 1, "KiB": 1024, "MiB": 1048576, "GiB": 1073741824}', 1024, 2147483648), most);
    longest := greatest(900, least((settings -> 'retention')::bigint / 1000000000 - 1,
      coalesce(send_limit(q.tags, 'queues:max-delay', '{"": 1, "s": 1, "m": 60, "h": 3600, "d": 86400}', 900, 1209600), 0)));
  end if;
  if jsonb_typeof(attributes) <> 'object' then
    raise invalid_parameter_value using message = 'attributes must be a JSON object';
  elsif attributes is not null then
    if (select count(*) from jsonb_object_keys(attributes)) > 10 then
      raise invalid_parameter_value using message = 'a message may have at most 10 attributes';
    end if;
    select jsonb_object_agg(e.key, a.attribute), octet_length(convert_to(body, 'UTF8')) + coalesce(sum(a.size), 0) into attributes, size
      from jsonb_each(attributes) e, send_attribute(e.key, e.value) a;
  end if;
  fault := case
    when coalesce(octet_length(body), 0) = 0 then 'the body must not be empty'
    when size > most then format('the message has %s bytes, and the queue takes at most %s', size, most)
    when size > 1048576 then format('the message has %s bytes, and a send in SQL takes at most 1048576; use SendMessage or the Queues API', size)
    when not send_is_text(body) then 'the body has a character that SQS does not allow: a control character, U+FFFE or U+FFFF'
    when fifo and group_id is null then 'a FIFO queue needs a group_id'
    when not send_is_id(group_id) then 'group_id must be 1 to 128 printable ASCII characters without spaces'
    when not fifo and deduplication_id is not null then 'a standard queue takes no deduplication_id'
    when fifo and deduplication_id is null and settings -> 'content_dedup' is distinct from 'true'
      then 'a FIFO queue without ContentBasedDeduplication needs a deduplication_id'
    when not send_is_id(deduplication_id) then 'deduplication_id must be 1 to 128 printable ASCII characters without spaces'
    when fifo and delay_seconds > 0 then 'a FIFO queue takes no delay_seconds for one message'
    when delay_seconds not between 0 and longest then format('delay_seconds must be between 0 and %s', longest)
    when octet_length(convert_to(trace_header, 'UTF8')) not between 1 and 1024 or not send_is_text(trace_header)
      then 'trace_header must be 1 to 1024 bytes of characters that SQS allows' end;
  if fault is not null then
    raise invalid_parameter_value using message = fault;
  end if;
  if fifo then
    deduplication_id := coalesce(deduplication_id, encode(sha256(convert_to(body, 'UTF8')), 'hex'));
    delay_seconds := null;
  end if;
  insert into arrival (queue, id, size, delay_seconds, account, region, name, sender, group_id, deduplication_id, trace_header, attributes, body)
    values (q.number, id, size, delay_seconds, q.account, q.region, q.name,
      session_user, group_id, deduplication_id, trace_header, attributes, body);
  return id;
end $$;

-- Replacing the function has removed this setting.
do $$ begin
  execute format('alter function send set search_path = pg_catalog, %I, pg_temp', current_schema());
end $$;
