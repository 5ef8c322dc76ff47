package enum WarrenVersion {
  package static let current = "0.3.0"
}
