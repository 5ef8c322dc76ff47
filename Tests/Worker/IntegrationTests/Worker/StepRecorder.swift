import Logging
import NIOConcurrencyHelpers
import TestKit

/// Derives a worker's steps from its log. A step is an action whose effect outlives the worker.
enum Step {
  /// The step that a log event records; nil for an event that changes nothing.
  static func name(of event: LogEvent) -> String? {
    guard event.level == .trace else { return nil }
    var text = event.message.description
    if let action = event.metadata?["action"] {
      // Skip queries, which change nothing, and calls that have not been answered yet.
      if text == "containerd.call" || questions.contains(where: { "\(action)".hasPrefix($0) }) { return nil }
      // Remove the names of leases, which are random.
      text = "\(action)".split(separator: " ").filter { !$0.hasPrefix("warren-image-") }.joined(separator: " ")
    }
    for key in ["state", "started"] { if let value = event.metadata?[key] { text += " \(value)" } }
    return text
  }

  private static let questions = ["list", "look", "read", "find", "wait", "tell", "subscribe", "publish an event"]
}

/// The distinct steps between "begin" and "finish", in order.
final class StepRecorder: Sendable {
  private let state = NIOLockedValueBox<(isOn: Bool, steps: [String])>((false, []))
  private let reached: @Sendable (String) -> Void

  /// - Parameter reached: called in the thread that has just taken the step.
  init(reached: @escaping @Sendable (String) -> Void) { self.reached = reached }

  var steps: [String] { state.withLockedValue { $0.steps } }

  var logger: Logger {
    let log = EventLog { event in if let step = Step.name(of: event) { self.take(step) } }
    return Logger(label: "steps") { _ in log }
  }

  private func take(_ step: String) {
    let counts = state.withLockedValue { state in
      if step == "begin" || step == "finish" { state.isOn = step == "begin" }
      guard state.isOn, step != "begin" else { return false }
      if !state.steps.contains(step) { state.steps.append(step) }
      return true
    }
    if counts { reached(step) }
  }
}
