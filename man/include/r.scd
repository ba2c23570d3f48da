*--r* _N_
	Read _N_ replicas of each key in place of the keyspace's R, from 1 to the keyspace's N.
	A name may stand for the number: *one*, *quorum* (a majority), *all*, *local-quorum* (a majority in the
	coordinator's data centre) or *each-quorum* (a majority in every data centre).
