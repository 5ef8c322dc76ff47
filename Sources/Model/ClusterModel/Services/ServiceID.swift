package typealias ServiceID = Identifier<ClusterService>
