-- Two rules of a queue were kept for the SQS wire alone, by its names, in extra:
-- whether deduplication ids are made of bodies, and who may redrive here.
UPDATE queues
SET settings = json_remove(
  iif(json_extract(settings, '$.extra.ContentBasedDeduplication') = 'true', json_set(settings, '$.content_dedup', json('true')), settings),
  '$.extra.ContentBasedDeduplication')
WHERE json_type(settings, '$.extra.ContentBasedDeduplication') IS NOT NULL;

-- A source was an ARN: arn, partition, service, region, account and name.
UPDATE queues
SET settings = json_remove(json_set(settings, '$.redrive_allow', json_object(
  'who', CASE json_extract(settings, '$.extra.RedriveAllowPolicy') ->> 'redrivePermission' WHEN 'allowAll' THEN 0 WHEN 'denyAll' THEN 1 ELSE 2 END,
  'sources', json((
    SELECT json_group_array(json_object('account', arn ->> 4, 'region', arn ->> 3, 'name', arn ->> 5))
    FROM (SELECT '["' || replace(value, ':', '","') || '"]' AS arn
          FROM json_each(json_extract(settings, '$.extra.RedriveAllowPolicy'), '$.sourceQueueArns')))))),
  '$.extra.RedriveAllowPolicy')
WHERE json_type(settings, '$.extra.RedriveAllowPolicy') IS NOT NULL;
