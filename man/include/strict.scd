*--strict*
	Use a strict quorum: count only data that a key's own replicas have on disk, and not the hints on fallbacks.
