package command

func init() {
	register(map[string]handler{
		"failover": func(_ *Engine, c *Client) {
			// Mirrors cluster_legacy.c:clusterAllowFailoverCmd.
			c.err("ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.")
		},
	})
}
