*--w* _N_
	Wait for _N_ replicas of each write in place of the keyspace's W, from 1 to the keyspace's N.
	A name may stand for the number: *one*, *quorum* (a majority), *all*, *local-quorum* (a majority in the
	coordinator's data centre) or *each-quorum* (a majority in every data centre).
