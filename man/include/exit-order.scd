If several errors occur, the exit code is the first of 7, 8, 2, 6, 4, 3, 5, 1 that applies.
