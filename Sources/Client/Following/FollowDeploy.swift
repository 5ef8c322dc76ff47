import ClientKit
import ClusterModel
import CommandKit
import Foundation
package import WarrenAPI
import WarrenProto

/// Judges and deploys one stack of a pass, and records the outcome on the managers.
package struct FollowDeploy {
  private let checkout: Checkout
  private let options: FollowOptions
  private let site: FollowSite

  package init(_ checkout: Checkout, _ options: FollowOptions, _ client: WarrenClient) async throws {
    try checkout.requireOwner()
    self.checkout = checkout
    self.options = options
    var site = try await FollowSite(checkout.path, client, options.client)
    site.options = options
    self.site = site
  }

  /// - Parameter file: the file with the `FollowJob`.
  /// - Throws: only if no outcome was recorded.
  package func run(stack name: String, job file: String) async throws {
    let lock = try FileLock(checkout.deployLock)
    try await lock.take()
    let job = try FollowJob.read(from: file)
    guard let stack = try await site.stackAfterUpdate(name) else { return }
    let state = try await site.read()
    let access = WriteAccess(owner: checkout.owner, writablePaths: state.writablePaths)
    var survey = try await StackSurvey(at: job.target, Git(checkout: checkout), access, options)
    guard case .deploy(let changed) = await survey.step(for: stack) else { return }
    let others = state.stacks.filter { $0.name != name && $0.hold.isEmpty }
    var attempt = DeployAttempt(of: stack, changed: changed ?? survey.tracked, beside: others, job, survey, site)
    if let failure = try await attempt.run() {
      try await report(failure, of: stack, at: job.target)
    } else if !job.onlyJudges {
      try await site.record([stack.result(at: job.target)])
      Consent.forget(of: name, in: checkout)
      Terminal.safeLine("✓ Stack deployed: \(name)")
    }
    lock.release()
  }

  private func report(_ failure: FollowFailure, of stack: FollowSite.Stack, at commit: Git.Commit) async throws {
    // Each pass reads such files again, and the same error is no new incident.
    if let earlier = stack.source.failure, earlier.isOfReading, earlier.reason == failure.reason {
      return Terminal.warn("stack \(stack.name) waits for a fix: commit \(earlier.commit): \(earlier.reason)")
    }
    try await site.record([stack.result(at: commit, failure: failure)])
    let advice =
      failure.kind == .waiting
      ? "; to deploy it all the same, and keep what is replaced, add --deploy \(stack.name)" : ""
    Terminal.safeNote("error: stack \(stack.name): \(failure.reason)\(advice)")
  }
}
