package overview

// Deleted stands in for the name of a function in the list of changed lines that have no coverage counter. It marks lines just before which code was
// deleted.
const Deleted = "(deleted)"
