package enum WarrenVersion {
  package static let current = "0.2.0"
}
