*6*
	Corrupt data: too few intact replicas are left to serve the request. Retrying does not help.
