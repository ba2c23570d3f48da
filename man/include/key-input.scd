Lines on stdin may end in CR LF. Blank lines and a leading byte-order mark are ignored, and UTF-16 with a byte-order mark is
converted. Input that is not text, such as a compressed file, is refused as a whole (exit 2). With *-0*, every byte is taken
literally.
