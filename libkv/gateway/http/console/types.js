// The answer of /console/status, for the type checker. Browsers do not load this file.

/**
 * @typedef {object} Member
 * @property {number} member
 * @property {string} dc
 * @property {string} rack
 * @property {string} host
 * @property {string} state Its state in the cluster map, such as `active` or `dead`.
 * @property {boolean} answers
 * @property {Record<string, boolean>} daemons Whether each runs.
 * @property {number} slots
 * @property {?number} keys This and what follows is null if the member has not told it.
 * @property {?number} disk_bytes
 * @property {?number} [disk_free_bytes]
 * @property {?string} [version] That of its kv-node.
 * @property {?boolean} disk_is_full
 * @property {?number} hints
 * @property {?number} owed
 * @property {?number} refilling
 * @property {?number} answer_us
 * @property {?number} seconds_since_proven_equal
 * @property {?Record<string, Record<string, number>>} [outcomes] Requests by kind and outcome.
 * @property {?Buckets} [get_us_counts]
 * @property {?Buckets} [put_us_counts]
 */

/** @typedef {[number, number][]} Buckets Upper edges in microseconds, each with its count. */

/**
 * @typedef {object} Keyspace
 * @property {string} name
 * @property {string} kind
 * @property {number} placement
 * @property {number} n
 * @property {number} r
 * @property {number} w
 * @property {boolean} strict
 * @property {boolean} lww
 * @property {string} [group_by]

 * @property {number} [keys] Missing until it has been counted.
 * @property {number} [bytes]
 */

/**
 * @typedef {object} Placement
 * @property {number} placement
 * @property {[number, number][][]} rows For each partition its replicas: the owner, and the member that it moves to, or 0.
 */

/** @typedef {Record<string, string | number | null>} Traffic A row of `kv-top --json` with --clients, --keys or --slow. */

/**
 * @typedef {object} Status
 * @property {number} seconds When the survey was made, by the gateway's monotonic clock.
 * @property {'healthy' | 'degraded' | 'failing'} health
 * @property {string} verdict
 * @property {string} next
 * @property {string[]} troubles
 * @property {string[]} disagreements
 * @property {string} cluster
 * @property {string} version
 * @property {number} epoch
 * @property {number[]} voters
 * @property {Member[]} members
 * @property {Keyspace[]} keyspaces
 * @property {Placement[]} placements
 * @property {Traffic[]} clients
 * @property {Traffic[]} hot_keys
 * @property {Traffic[]} slow_requests
 */

export {};
