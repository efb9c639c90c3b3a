package config

// own lists the directives that Redis does not have, in the format of directives.txt. They are accepted in a file and on the command line,
// but CONFIG GET and SET treat them as unknown, as Redis would.
const own = `
mode	-	enum	o	strict hardened	strict
hardened-budget	-	int	o	1 1000000000	1000
hardened-ledger	-	string	o	-	hardened.jsonl`
