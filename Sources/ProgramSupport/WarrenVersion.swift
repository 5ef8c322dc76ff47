package enum WarrenVersion {
  package static let current = "0.4.0"
}
