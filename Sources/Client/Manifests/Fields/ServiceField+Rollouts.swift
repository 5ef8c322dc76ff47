import ClusterModel

extension ServiceField {
  static let rollouts: [ServiceField] =
    strategy.map { field in field.with { $0.key = "update.\(field.name)" } }
    + policy("update", \.update, actions: "pause, rollback or continue")
    + policy("rollback", \.rollback, actions: "pause or continue")

  private static let strategy: [ServiceField] = [
    choice(
      "strategy",
      "rolling, blue-green (all new tasks beside the old ones) or canary (a share first), which wait for 'promote' "
        + "(default: rolling).",
      [
        "rolling": UpdatePolicy.Strategy.rolling, "blue-green": .blueGreen(keep: .seconds(300)),
        "canary": .canary(weights: [10]),
      ]
    ) { spec, strategy in
      // Selecting the current strategy again must not reset its parameters, such as canary weights.
      if spec.update.strategy.word != strategy.word { spec.update.strategy = strategy }
    },
    value(
      "canary-weight", "%,…", "Share of a canary, or several, each the next after a 'promote' (default: 10).",
      parse: CanaryWeights.parse
    ) { try $0.refine(.canary(weights: $1), by: "canary-weight") }.with { field in
      guard case .value(let parse) = field.shape else { return }
      field.parseList = { try parse($0.joined(separator: ",")) }
    },
    value(
      "blue-green-keep", "duration",
      "How long the old tasks of a blue-green update are kept after its 'promote' (default: 5m).",
      parse: DurationText.parse
    ) { try $0.refine(.blueGreen(keep: $1), by: "blue-green-keep") },
  ]

  private static func policy(_ kind: String, _ path: Path<UpdatePolicy>, actions: String) -> [ServiceField] {
    let fields: [ServiceField] = [
      value(
        "\(kind)-parallelism", "n|%", "Replace so many tasks at a time (default: 1; 0 for all).",
        parse: ParallelismText.parse
      ) {
        $0[keyPath: path].parallelism = $1
      },
      value(
        "\(kind)-delay", "duration", "Wait between one replacement and the next (default: 0s).",
        parse: DurationText.parse
      ) {
        $0[keyPath: path].delay = $1
      },
      choice(
        "\(kind)-order", "start-first, or stop-first (default: start-first where the two tasks can run side by side).",
        ["start-first": UpdatePolicy.Order.startFirst, "stop-first": .stopFirst]
      ) { $0[keyPath: path].order = $1 },
      value(
        "\(kind)-monitor", "duration", "How long a new task has to stay up before it counts (default: 5s).",
        parse: DurationText.parse
      ) { $0[keyPath: path].monitor = $1 },
      choice(
        "\(kind)-failure-action", "What to do when new tasks fail: \(actions) (default: pause).",
        ["pause": UpdatePolicy.FailureAction.pause, "rollback": .rollback, "continue": .proceed]
      ) { $0[keyPath: path].failureAction = $1 },
      value(
        "\(kind)-max-failure-ratio", "ratio", "Which part of the tasks may fail, 0 to 1 (default: 0).",
        parse: NumberText.ratio
      ) {
        $0[keyPath: path].maxFailureRatio = $1
      },
    ]
    return fields.map { field in field.with { $0.key = "\(kind).\(field.name.dropFirst(kind.count + 1))" } }
  }
}

extension ServiceSpec {
  /// Replaces the parameters of the update strategy. Throws if `strategy` is not of the kind already selected.
  fileprivate mutating func refine(_ strategy: UpdatePolicy.Strategy, by field: String) throws {
    let current = update.strategy.word
    guard current == strategy.word else {
      throw FieldError {
        "\($0(field)) is not possible; the strategy is \(current); set \($0("strategy")) to \(strategy.word) as well"
      }
    }
    update.strategy = strategy
  }
}

extension UpdatePolicy.Strategy {
  fileprivate var word: String {
    switch self {
    case .rolling: "rolling"
    case .blueGreen: "blue-green"
    case .canary: "canary"
    }
  }
}
