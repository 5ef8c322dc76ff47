package enum WarrenVersion {
  package static let current = "0.5.0"
}
