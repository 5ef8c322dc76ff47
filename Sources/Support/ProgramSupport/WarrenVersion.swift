package enum WarrenVersion {
  package static let current = "0.7.0"
}
