/// The result of the worker's health checks of its container engine.
enum EngineState: Equatable {
  case unknown
  case well(version: String)
  /// The engine cannot be used. The message comes from the first failed check.
  case ill(String)

  var isWell: Bool { if case .well = self { true } else { false } }
  var problem: String? { if case .ill(let problem) = self { problem } else { nil } }

  func after(_ look: Result<String, any Error>, words: (any Error) -> String) -> EngineState {
    switch look {
    case .success(let version): .well(version: version)
    // Keep the first error message. A changing message would update the node in the cluster store on every check.
    case .failure(let error): problem == nil ? .ill(words(error)) : self
    }
  }
}
