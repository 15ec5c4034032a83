package api

import (
	"cmp"
	"slices"
	"time"

	"queues/engine/monitor/alarm"
	"queues/gateway/admin/apitypes"
)

const (
	// incidentAge is how long a resolved incident is listed.
	incidentAge = 7 * 24 * time.Hour
	// maxLongestIncidents limits the incidents that accompany the list of queues.
	maxLongestIncidents = 5
)

// recentIncidents returns the open and recently resolved incidents of the queues that the caller may see.
func (v *callerView) recentIncidents(all []alarm.Incident) (recent []apitypes.Incident) {
	// listedFrom is zero for a queue that the caller may not see.
	listedFrom := map[string]time.Time{}
	for _, in := range all {
		if in.Queue.Namespace != v.space {
			continue
		}

		from, known := listedFrom[in.Queue.Name]
		if !known {
			if q := v.view.Find(in.Queue); v.sees(q) {
				from = q.Queue.Created // a deleted queue may have had the same name
			}
			listedFrom[in.Queue.Name] = from
		}

		end := cmp.Or(in.Resolved, v.view.Now)
		if !from.IsZero() && !end.Before(from) && v.view.Now.Sub(end) < incidentAge {
			recent = append(recent, apitypes.Incident{
				Alarm:      in.Alarm,
				Queue:      in.Queue.Name,
				Condition:  in.Condition,
				StartedAt:  stamp(in.Started),
				ResolvedAt: stamp(in.Resolved),
			})
		}
	}
	return recent
}

// longestIncidents returns the recently resolved incidents that lasted longest, one per queue.
// Ordering by duration keeps many short incidents from hiding an outage.
func (v *callerView) longestIncidents() (longest []apitypes.Incident) {
	isOpen := func(in apitypes.Incident) bool { return in.ResolvedAt.IsZero() }
	resolved := slices.DeleteFunc(v.recentIncidents(v.api.options.Alarms.Incidents()), isOpen)
	for len(resolved) > 0 && len(longest) < maxLongestIncidents {
		next := slices.MaxFunc(resolved, func(a, b apitypes.Incident) int {
			return cmp.Compare(a.ResolvedAt.Sub(a.StartedAt.Time), b.ResolvedAt.Sub(b.StartedAt.Time))
		})
		longest = append(longest, next)
		resolved = slices.DeleteFunc(resolved, func(in apitypes.Incident) bool { return in.Queue == next.Queue })
	}
	return longest
}
