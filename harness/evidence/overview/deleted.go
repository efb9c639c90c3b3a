package overview

// Deleted marks a line just before which code was deleted, in the list of changed lines whose coverage cannot be measured. It stands in the place
// of a function's name.
const Deleted = "(deleted)"
