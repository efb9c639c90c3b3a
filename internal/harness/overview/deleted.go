package overview

// Deleted takes the place of a function's name in a list of changes without a counter, if code was deleted just before those lines.
const Deleted = "(deleted)"
