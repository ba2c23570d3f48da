*--founders* _LIST_
	The addresses or names of a new cluster's first members, separated by commas. They have the numbers 1, 2 and so on. All must have the same list.

*--peers* _NAME_
	A name that has the addresses of all members, ready or not, such as a headless service. Founders ask each for an existing cluster. For other members it is a seed.

*--partitions* _Q_
	With *--founders*, the number of partitions, a power of two (*kv-init*(1)). The default is 256. All founders must have the same. It cannot be changed later.

*--member* _N_
	The member's number, from 1 to 65,535. A founder may leave it out if *--address* or its host's name is in the list. One of the two names may lack the domain.
	If the founders are numbered like _kv-0.x,kv-1.x,kv-2.x_, the host _kv-3_ is member 4 at _kv-3.x_.

*--address* _ADDRESS_
	The IP address or name by which the other hosts reach this one. A founder's is the one in the list.

*--seed* _ADDRESS_
	The address of another member, which a member asks for its cluster after it has lost its disk. It may be repeated, or be a list with commas.

*--join*
	Add the member to the cluster of its seeds, unless it is there already. It does not wait for the data to move. Founders ignore this option, and are the
	seeds of later members, so all members may have the same options.

*--port* _PORT_
	The first of four ports: those of kv-gossip, kv-node, kv-coordinator and kv-repair. The default is 7001. Founders and seeds must have the same.

*--dc* _NAME_, *--rack* _NAME_
	The data centre and the rack, over which kv spreads each key's replicas.

*--weight* _W_
	The member's share of the data, relative to the others'. The default is 1.
