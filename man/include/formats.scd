*kv-records*(5) describes each format, and the fields of JSON Lines.
