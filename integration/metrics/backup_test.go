package metrics_test

import (
	"net/http/httptest"
	"time"

	"queues/cmd/queues/backup"
)

// backupScrape returns the metrics of a schedule that has taken no copy.
func backupScrape(every time.Duration) scrape {
	w := httptest.NewRecorder()
	(&backup.Schedule{Every: every}).ServeHTTP(w, nil)
	return scrape(w.Body.String())
}
