queues { jobs.tags.stage = ${PREFIX} }
