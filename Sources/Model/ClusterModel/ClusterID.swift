package typealias ClusterID = Identifier<Cluster>
