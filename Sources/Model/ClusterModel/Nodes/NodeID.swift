package typealias NodeID = Identifier<ClusterNode>
