package enum WarrenVersion {
  package static let current = "0.6.0"
}
