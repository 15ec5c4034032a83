package legacy

// additions has, by version, temporary stand-ins for what that version added and the queries
// read. SQLite looks a name up among the temporary tables first.
var additions = [LastVersion + 1]string{
	2: `ALTER TABLE temp.queues ADD COLUMN dedup_per_group;
		CREATE TEMP VIEW deliveries AS SELECT *, NULL AS attempt FROM main.deliveries;
		CREATE TEMP TABLE dedup (queue, grp, id, sequence, at, message);
		CREATE TEMP TABLE attempts (queue, id, number, at, members);`,
	3: `CREATE TEMP TABLE moved (id INTEGER PRIMARY KEY, queue, sent, prior, first, account, region, name);
		CREATE TEMP TABLE moves (number, id, source, target_account, target_region, target_name,
			rate, status, failure, moved, to_move, boundary, started, paced, due);`,
	6: contentDedupSQL + redriveAllowSQL,
	7: `CREATE TEMP TABLE records (kind, key, version, value);`,
	8: `CREATE TEMP VIEW queue_state AS SELECT *, NULL AS ledger FROM main.queue_state;
		CREATE TEMP TABLE minutes (slot, minute, figures);`,
	9: `CREATE TEMP TABLE pieces (body, number, data);`,
}

// Before version 6, two settings were kept among the extra ones, under their names in SQS.
const (
	contentDedupSQL = `UPDATE temp.queues
		SET settings = json_remove(
			iif(json_extract(settings, '$.extra.ContentBasedDeduplication') = 'true', json_set(settings, '$.content_dedup', json('true')), settings),
			'$.extra.ContentBasedDeduplication')
		WHERE json_type(settings, '$.extra.ContentBasedDeduplication') IS NOT NULL;`
	// A source was an ARN: arn, partition, service, region, account and name.
	redriveAllowSQL = `UPDATE temp.queues
		SET settings = json_remove(json_set(settings, '$.redrive_allow', json_object(
			'who', CASE json_extract(settings, '$.extra.RedriveAllowPolicy') ->> 'redrivePermission' WHEN 'allowAll' THEN 0 WHEN 'denyAll' THEN 1 ELSE 2 END,
			'sources', json((
				SELECT json_group_array(json_object('account', arn ->> 4, 'region', arn ->> 3, 'name', arn ->> 5))
				FROM (SELECT '["' || replace(value, ':', '","') || '"]' AS arn
					FROM json_each(json_extract(settings, '$.extra.RedriveAllowPolicy'), '$.sourceQueueArns')))))),
			'$.extra.RedriveAllowPolicy')
		WHERE json_type(settings, '$.extra.RedriveAllowPolicy') IS NOT NULL;`
)

// emulation returns the statements that make a database of some version read like one of
// [LastVersion].
func emulation(version int64) string {
	script := `CREATE TEMP TABLE queues AS SELECT * FROM main.queues;
		CREATE UNIQUE INDEX temp.queues_number ON queues (number);`
	for _, addition := range additions[version+1:] {
		script += addition
	}
	return script
}
