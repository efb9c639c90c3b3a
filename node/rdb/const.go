package rdb

// Version is the version that is written, and the highest that is read (RDB_VERSION of 8.6.3).
const Version = 13

// The types of values (RDB_TYPE_*).
const (
	typeString           = 0
	typeList             = 1
	typeSet              = 2
	typeZSet             = 3 // scores in decimal
	typeHash             = 4
	typeZSet2            = 5 // scores in binary
	typeModulePreGA      = 6
	typeModule2          = 7
	typeHashZipmap       = 9
	typeListZiplist      = 10
	typeSetIntset        = 11
	typeZSetZiplist      = 12
	typeHashZiplist      = 13
	typeListQuicklist    = 14 // of ziplists
	typeStream           = 15
	typeHashListpack     = 16
	typeZSetListpack     = 17
	typeListQuicklist2   = 18 // of listpacks
	typeStream2          = 19
	typeSetListpack      = 20
	typeStream3          = 21
	typeHashTTLPreGA     = 22 // fields that expire
	typeListpackTTLPreGA = 23
	typeHashTTL          = 24
	typeListpackTTL      = 25
	typeStream4          = 26
)

// The opcodes that may precede a value in a file (RDB_OPCODE_*).
const (
	opKeyMeta       = 243
	opSlotInfo      = 244
	opFunction      = 245
	opFunctionPreGA = 246
	opModuleAux     = 247
	opIdle          = 248
	opFreq          = 249
	opAux           = 250
	opResizeDB      = 251
	opExpireMS      = 252
	opExpire        = 253
	opSelectDB      = 254
	opEOF           = 255
)

// The kinds of nodes of a quicklist.
const (
	nodePlain  = 1
	nodePacked = 2
)

// The special string encodings (RDB_ENC_*), and the length prefix that marks them.
const (
	encInt8  = 0
	encInt16 = 1
	encInt32 = 2
	encLZF   = 3
	special  = 0xc0
)
