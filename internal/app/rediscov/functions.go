package rediscov

// anchorFunctions are the functions behind each anchor. The contract's line numbers are those of a commit near 8.6, so they do not
// select the same code in the release. A30 is not about Redis.
var anchorFunctions = map[string][]string{
	"A01": {"clusterCommand"},
	"A02": {"extractSlotFromKeysResult"},
	"A03": {"getNodeByQuery"},
	"A04": {"clusterRedirectClient"},
	"A05": {"clusterRedirectBlockedClientIfNeeded"},
	"A06": {"clusterCommandSlots"},
	"A07": {"askingCommand", "readonlyCommand", "readwriteCommand"},
	"A08": {"verifyClusterConfigWithData"},
	"A09": {"clusterInit"},
	"A10": {"clusterInitLast"},
	"A11": {"clusterHandleConfigEpochCollision"},
	"A12": {"clusterProcessPacket"},
	"A13": {"clusterSendPing", "clusterBroadcastPong"},
	"A14": {"clusterSendFail"},
	"A15": {"clusterPropagatePublish"},
	"A16": {"clusterHandleSlaveFailover"},
	"A17": {"clusterHandleSlaveMigration"},
	"A18": {"clusterHandleManualFailover"},
	"A19": {"clusterCron"},
	"A20": {"clusterBeforeSleep"},
	"A21": {"clusterAddSlot", "clusterDelSlot"},
	"A22": {"clusterUpdateState"},
	"A23": {"clusterClaimUnassignedSlots"},
	"A24": {"clusterCommandSpecial"},
	"A25": {"clusterAllowFailoverCmd", "clusterPromoteSelfToMaster"},
	"A26": {"processCommand"},
	"A27": {"serverCron", "beforeSleep"},
	"A28": {"unblockClient"},
	"A29": {
		"asmNotifyReplicasStateChange", "asmDumpActiveImportTask", "asmFeedMigrationClient",
		"asmBeforeSleep", "asmCron", "clusterAsmProcess",
	},
}

// moduleAPI are the functions of the cluster files that run only when a module calls Redis's module API.
var moduleAPI = []string{
	"clusterSendModule", "clusterSendModuleMessageToTarget", "getClusterSize", "getClusterNodesList", "clusterNodePending",
	"clusterNodeTimedOut", "clusterNodeIsNoFailover", "asmModulePropagateBeforeSlotSnapshot",
}
