package enum WarrenVersion {
  package static let current = "0.8.0"
}
