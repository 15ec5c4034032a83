package protocol

import "testing"

func TestValidText(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"":                                   true,
		"plain":                              true,
		"\t\n\r":                             true,
		"\u0020\u007e\u007f\u0080":           true,
		"\ud7ff\ue000\ufffd":                 true,
		"\ufeff":                             true,
		"\U00010000\U0001fffe\U0010ffff":     true,
		"a\x00":                              false,
		"\x08":                               false,
		"\x0b":                               false,
		"\x0c":                               false,
		"\x0e":                               false,
		"\x13":                               false,
		"\x1f":                               false,
		"\ufffe":                             false,
		"a\uffff":                            false,
		"\xff":                               false,
		"\xed\xa0\x80":                       false,
		"\xf4\x90\x80\x80":                   false,
		"cut off \xe2\x82":                   false,
		"a long text with one bad \x01 byte": false,
	} {
		if got := ValidText(text); got != want {
			t.Errorf("ValidText(%q) = %v, want %v", text, got, want)
		}
	}
}

func TestXMLText(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		text string
		want string
	}{
		"Plain":               {"hello", "hello"},
		"Empty":               {"", ""},
		"Markup":              {`<a>&"'</a>]]>`, "&lt;a&gt;&amp;&quot;'&lt;/a&gt;]]&gt;"},
		"CarriageReturn":      {"a\r\nb\r", "a&#xD;\nb&#xD;"},
		"LineFeedAndTabStay":  {"a\n\tb", "a\n\tb"},
		"SpacesStay":          {"  a  ", "  a  "},
		"Unicode":             {"é🚀\u007f\u0080\u009f\u2028\ufeff", "é🚀\u007f\u0080\u009f\u2028\ufeff"},
		"ReplacementStays":    {"a\ufffdb", "a\ufffdb"},
		"ControlsReplaced":    {"a\x00\x08\x0b\x0c\x1fb", "a\ufffd\ufffd\ufffd\ufffd\ufffdb"},
		"NoncharsReplaced":    {"a\ufffe\uffffb", "a\ufffd\ufffdb"},
		"AstralNoncharsStay":  {"\U0001fffe\U0010ffff", "\U0001fffe\U0010ffff"},
		"BrokenUTF8Replaced":  {"a\xff\xc3b\xed\xa0\x80", "a\ufffd\ufffdb\ufffd\ufffd\ufffd"},
		"ReplacementAtTheEnd": {"ab\x01", "ab\ufffd"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := string(appendXMLText(nil, tc.text)); got != tc.want {
				t.Errorf("appendXMLText(%q) = %q, want %q", tc.text, got, tc.want)
			}
		})
	}
}
