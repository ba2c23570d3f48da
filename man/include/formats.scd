*-0*
	_KEY_ NUL _VALUE_ NUL, repeated. Keys and values may contain any byte except NUL.

*--tsv*
	_KEY_ TAB _VALUE_ NEWLINE. Keys and values may contain any byte. Tab, newline, carriage return, backslash and NUL are
	escaped as \\t, \\n, \\r, \\\\ and \\0, and a byte-order mark at the start of a key as \\ufeff. Input may also have \\b, \\f and \\v, which PostgreSQL writes.
	There are no octal escapes.

*--jsonl*
	One JSON object per line, with the fields _key_ and _value_. A key or value that is not UTF-8 is in _key\_b64_ or
	_value\_b64_ instead, in base64.

	A value that expires has an _expiry_, such as _"2027-01-31T12:00:00Z"_; beside a _context_, it is null for
	one that does not. In a keyspace with a time to live, a scan prints _"never"_ for such a value. In input, a time needs a zone:
	_Z_, or an offset such as _+01:00_. A printed _context_ comes with an opaque _source_, which identifies its key, keyspace and cluster. If such
	lines are loaded elsewhere, the context is ignored, and a key's lines together replace its values.
