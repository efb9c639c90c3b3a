package rediscov

// anchorFunctions has the names of the functions that each anchor of the contract points to. The contract gives line numbers, but they refer to a commit
// near 8.6, and select other code in the release. The anchor A30 is missing because it is not about Redis.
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
