package alarm

import (
	"cmp"
	"slices"
	"time"

	"queues/engine"
)

// Incident is a period during which an alarm was firing for a queue.
type Incident struct {
	Queue engine.QueueName
	// Alarm is the alarm's name, and Condition describes the rule that made it fire.
	Alarm     string
	Condition string
	// Started is zero if the start of a resolved incident is no longer in the alarm's log.
	Started time.Time
	// Resolved is zero while the alarm is firing.
	Resolved time.Time
}

// Incidents returns the incidents of the alarms in [Service.Known]. The result must not be modified.
func (s *Service) Incidents() []Incident { return s.known.Load().incidents() }

// IncidentsOf returns the incidents in the logs of the alarms. Open incidents come first, followed by
// the most recently resolved.
func IncidentsOf(alarms []Alarm) []Incident {
	var open, resolved []Incident
	for _, a := range alarms {
		current := a.Rule.Condition()
		incident := func(queue string, start Change, resolved time.Time) Incident {
			return Incident{
				Queue:     engine.QueueName(a.Name.sibling(queue)),
				Alarm:     a.Name.Name,
				Condition: cmp.Or(start.Condition, current),
				Started:   start.At,
				Resolved:  resolved,
			}
		}

		starts := map[string]Change{}
		for _, change := range a.Log {
			for _, queue := range change.Fired {
				starts[queue] = change
			}
			for _, queue := range change.Ended {
				start, isLogged := starts[queue]
				if !isLogged {
					start.Condition = change.Condition
				}
				resolved = append(resolved, incident(queue, start, change.At))
			}
		}

		for _, c := range firstOfEachQueue(a.Causes) {
			start := starts[c.Name]
			start.At = cmp.Or(start.At, c.Since)
			open = append(open, incident(c.Name, start, time.Time{}))
		}
	}

	slices.SortStableFunc(open, func(a, b Incident) int { return b.Started.Compare(a.Started) })
	slices.SortStableFunc(resolved, func(a, b Incident) int { return b.Resolved.Compare(a.Resolved) })
	return append(open, resolved...)
}
