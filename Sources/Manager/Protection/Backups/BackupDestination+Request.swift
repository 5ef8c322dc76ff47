package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration
import WarrenAPI
package import WarrenProto

extension BackupDestination {
  private static let most = 16

  /// Creates the destination that results from applying the request. New credentials are not applied here.
  package init(_ request: Warren_V1_PutBackupDestinationRequest, in view: StoreView) throws(WarrenError) {
    if request.update {
      self = try view.findBackupDestination(request.name)
    } else {
      var repository = request.access.repository
      if repository.hasPrefix("/") { repository = repository.normalisedPath }
      while repository.hasSuffix("/"), !repository.hasSuffix(":/") { repository.removeLast() }
      self = BackupDestination(id: .random(), name: request.name, repository: repository)
    }
    if request.hasSchedule { schedule.expression = request.schedule }
    if request.hasTimeZone { schedule.timeZone = request.timeZone }
    if request.hasKeep { keep = request.keep }
    if request.hasStack { stack = request.stack.isEmpty ? "" : try view.findStack(request.stack).name }
    if request.hasMaxFreeze { maxFreeze = Duration(wire: request.maxFreeze) }
    if request.hasVerifyEvery { verifyEvery = Duration(wire: request.verifyEvery) }
    if request.hasDrillSchedule { drillSchedule = request.drillSchedule }
    if request.hasBandwidth { bandwidth = request.bandwidth }
    try validate(in: view)
  }

  /// The schedule of restore drills, or nil if there is none.
  var drills: JobSchedule? {
    var drills = schedule
    drills.expression = drillSchedule
    return drillSchedule.isEmpty ? nil : drills
  }

  func validate(in view: StoreView) throws(WarrenError) {
    if let reason = name.whyNotServiceName {
      throw .invalid("the name \(name.quoted) is not valid", reason, "use letters, digits and hyphens")
    }
    _ = try RepositoryLocation(repository)
    _ = try BackupRetention(keep)
    _ = try Timetable(schedule)
    if maxFreeze < .milliseconds(1) || maxFreeze > .seconds(3600) {
      throw .invalid("--max-freeze is not valid", "it is out of range", "use 1ms to 1h")
    }
    if verifyEvery != .zero, verifyEvery < .seconds(10) || verifyEvery > .seconds(366 * 86_400) {
      throw .invalid("--verify-every is not valid", "it is out of range", "use 10s to 366d, or never")
    }
    if bandwidth != 0, !(1 << 10...1 << 40).contains(bandwidth) {
      throw .invalid("--bandwidth is not valid", "it is out of range", "use 1KiB to 1TiB, or 0 for no limit")
    }
    if let drills { _ = try Timetable(drills) }
    let others = view.backupDestinations.filter { $0.id != id }
    if others.contains(where: { $0.name.lowercased() == name.lowercased() }) {
      throw WarrenError(.alreadyExists, "backup destination \(name) exists; change it with 'warren backup update'")
    }
    // Two destinations on one repository would prune each other's snapshots.
    if let other = others.first(where: { $0.repository == repository }) {
      throw WarrenError(.alreadyExists, "backup destination \(other.name) uses \(repository); choose another path")
    }
    if others.count >= Self.most {
      throw WarrenError(.resourceExhausted, "there are \(Self.most) backup destinations already; delete one")
    }
  }
}
