*--r* _N_
	Read _N_ replicas of each key. Overrides the keyspace's R.
	_N_ is a number from 1 to the keyspace's number of replicas, or *one*, *quorum* (a majority), *all*, *local-quorum* (a
	majority in the coordinator's data centre) or *each-quorum* (a majority in every data centre).
