package typealias TaskID = Identifier<ClusterTask>
