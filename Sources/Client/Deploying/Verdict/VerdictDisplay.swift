import CommandKit
import WarrenProto

/// Draws the progress bars of a `VerdictWait`: one for each service that is not ready at the first poll.
struct VerdictDisplay {
  /// Whether the wait is for a single service. If so, its bar is always drawn, and shows what is delaying it.
  private let isForOneService: Bool
  private let makeBoard: (_ count: Int) -> ProgressBoard
  private var printers: [String: ProgressPrinter] = [:]
  /// The lines already shown, and the names of the tasks whose logs were shown.
  private var shown: Set<String> = []
  private(set) var printedLogLines: Set<String> = []

  init(isForOneService: Bool, makeBoard: @escaping (_ count: Int) -> ProgressBoard = ProgressBoard.standardError) {
    self.isForOneService = isForOneService
    self.makeBoard = makeBoard
  }

  mutating func show(_ verdict: Warren_V1_CheckDeployResponse) {
    if printers.isEmpty {
      let names = verdict.progress.filter { isForOneService || !$0.succeeded }.map(\.name)
      let board = makeBoard(names.count)
      for (index, name) in names.enumerated() { printers[name] = ProgressPrinter(on: board, at: index) }
    }
    for service in verdict.progress {
      guard var printer = printers[service.name] else { continue }
      for step in service.steps where shown.insert(step).inserted { printer.change(step) }
      for setback in service.setbacks where shown.insert(setback.text).inserted {
        let log = !setback.lastLines.isEmpty && shown.insert(setback.name).inserted ? setback.logLines : []
        for line in [setback.text] + log { printer.change(line, matters: true) }
        printedLogLines.formUnion(log)
      }
      let delay = isForOneService ? verdict.waiting.first?.text : nil
      printer.show(
        name: service.name, done: Int(service.done), of: Int(service.total), count: service.countText,
        reason: service.setbacks.first?.text ?? service.steps.first ?? delay)
      printers[service.name] = printer
    }
    // `up -d` reports a dependency only while another service waits for it.
    for name in Set(printers.keys).subtracting(verdict.progress.map(\.name)).sorted() {
      printers[name]?.show(name: name, done: 1, of: 1, count: "started", reason: nil)
    }
  }
}

extension Warren_V1_DeployProgress {
  /// The progress as text, such as `2/3 running`.
  var countText: String { "\(done)/\(total) \(verb)" }
}
