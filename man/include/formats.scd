*-0*
	_KEY_ NUL _VALUE_ NUL, repeated. Keys and values may contain any byte except NUL.

*--tsv*
	_KEY_ TAB _VALUE_ NEWLINE. Keys and values may contain any byte. Tab, newline, carriage return, backslash and NUL are
	escaped as \\t, \\n, \\r, \\\\ and \\0, and a byte-order mark at the start of a key as \\ufeff. Input may also have \\b, \\f and \\v, which PostgreSQL writes.
	There are no octal escapes.

*--jsonl*
	One JSON object per line, with the fields _key_ and _value_. A key or value that is not UTF-8 is in _key\_b64_ or
	_value\_b64_ instead, in base64.
