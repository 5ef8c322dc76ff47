import ArgumentParser
import ClusterModel
import CommandKit
import WarrenAPI

/// Waits until each of several services is what it is to be, all at the same time, with a line of progress each.
struct ApplyWait {
  let client: WarrenClient
  let timeout: Duration
  /// The services that others need to have completed.
  var jobs: Set<String> = []
  /// The command that undoes the whole deploy, if there is one.
  var wayBack: String?

  /// - Parameter done: told of each that came to it.
  /// - Throws: why the first of those did not come to it that did not, when all have been waited for; what kept the others is printed.
  func wait(for results: [ApplyResult], done: @escaping @Sendable (ApplyResult) -> Void) async throws {
    let board = ProgressBoard.standardError(count: results.count)
    let outcomes = await withTaskGroup(of: (Int, Outcome).self) { group in
      for (index, result) in results.enumerated() {
        group.addTask {
          let makePrinter: @Sendable () -> ProgressPrinter = {
            results.count == 1 ? .standardError() : ProgressPrinter(on: board, at: index)
          }
          // Awaited before the tuple is built: https://github.com/swiftlang/swift/pull/91911
          let outcome: Outcome
          do { outcome = .success(try await wait(for: result, makePrinter)) } catch { outcome = .failure(Failure(error)) }
          return (index, outcome)
        }
      }
      var outcomes: [Int: Outcome] = [:]
      for await (index, outcome) in group {
        outcomes[index] = outcome
        // A service that starts after one that has failed would be waited for in vain.
        guard case .failure = outcome, results.contains(where: { $0.service.waitingFor.contains(results[index].service.spec.name) }) else { continue }
        group.cancelAll()
        break
      }
      return outcomes
    }
    // A cancelled wait says nothing about its service.
    try Task.checkCancellation()
    var failures: [Failure] = []
    for index in results.indices {
      switch outcomes[index] {
      case .success(let result)?: done(result)
      case .failure(let failure)?: failures.append(failure)
      case nil: break
      }
    }
    try Self.report(failures)
  }

  private typealias Outcome = Result<ApplyResult, Failure>

  private struct Failure: Error {
    let message: String
    let code: Int32
    let error: any Error

    init(_ error: any Error) {
      self.error = error
      let outcome = ExitCodes.outcome(of: error, root: ApplyCommand.self)
      (message, code) = (outcome.message ?? "", outcome.code)
    }
  }

  private static func report(_ failures: [Failure]) throws {
    guard let first = failures.first else { return }
    if failures.count == 1 { throw first.error }
    if failures.allSatisfy({ $0.code == ExitCodes.interrupted }) {
      throw WarrenError(.cancelled, "stopped waiting; all services stay as declared and go on converging; see 'warren service list'")
    }
    for failure in failures { Terminal.note(failure.message) }
    throw ExitCode(first.code)
  }

  private func wait(for result: ApplyResult, _ makePrinter: @escaping @Sendable () -> ProgressPrinter) async throws -> ApplyResult {
    var result = result
    let service = result.service
    let replicas = service.spec.isGlobal ? nil : Int(service.spec.replicated.replicas)
    var progress = ServiceProgress(name: service.spec.name, goal: .running(replicas: replicas))
    progress.waitsForCompletion = jobs.contains(service.spec.name)
    if let spec = try? ServiceSpec(wire: service.spec), spec.stack != nil { progress.monitor = spec.update.monitor }
    if result.isRolling {
      var rollout = RolloutWait(client: client, timeout: timeout, makePrinter: makePrinter)
      rollout.wayBack = wayBack
      result = result.followed(by: try await rollout.wait(for: service))
      if !progress.waitsForCompletion { return result }
    }
    var convergence = ConvergenceWait(client: client, serviceID: service.id, timeout: timeout, makePrinter: makePrinter)
    convergence.wayBack = wayBack
    try await convergence.wait(for: progress)
    return result
  }
}
