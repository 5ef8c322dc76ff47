/// What a worker knows of its container engine.
enum EngineState: Equatable {
  case unknown
  case well(version: String)
  /// Why it cannot be used; the words of when that was first noticed.
  case ill(String)

  var isWell: Bool { if case .well = self { true } else { false } }
  var problem: String? { if case .ill(let problem) = self { problem } else { nil } }
}
