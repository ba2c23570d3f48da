*kv-records*(5) says which line ends and encodings the input may have.
