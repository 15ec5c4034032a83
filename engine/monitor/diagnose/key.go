package diagnose

// Keys describes the problems with a queue's encryption keys. Each field is a sentence, or empty if there
// is no problem.
type Keys struct {
	// Sends says why sends fail, and Receives why messages are skipped.
	Sends    string
	Receives string
}

func keyUnavailable(q Queue) *Notice {
	const skipped = "Receives skip messages that cannot be decrypted, and those messages still expire. "
	k := q.Keys
	if q.Visible == 0 {
		k.Receives = ""
	}

	var text string
	switch {
	case k == Keys{}:
		return nil
	case k.Receives == "":
		text = "Sends fail. " + k.Sends
	case k.Sends == "":
		text = skipped + k.Receives
	case k.Sends == k.Receives:
		text = "Sends fail. " + skipped + k.Sends
	default:
		text = "Sends fail. " + k.Sends + " " + skipped + k.Receives
	}
	return &Notice{Code: KeyUnavailable, Text: text}
}
