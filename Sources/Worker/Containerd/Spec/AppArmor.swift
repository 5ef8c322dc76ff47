import ChildProcess
import Foundation
import Logging

/// The AppArmor profile for containers. Without it, a host profile would apply to any program with a matching path.
actor AppArmor {
  static let name = "warren-default"

  /// A pattern that matches this profile alone or stacked with others. The kernel sorts a stack by name, as in
  /// `unconfined//&warren-default`.
  private static let ownLabels = "{,**//&}\(name){,//&**}"

  /// The profile allows all capabilities, because the container's capability set and seccomp already restrict them. The
  /// `file` rule makes every executed program inherit the profile. Syntax: apparmor.d(5).
  static let profile = """
    profile \(name) flags=(attach_disconnected, mediate_deleted) {
      capability,
      file,
      network,
      unix,
      mount,
      umount,
      pivot_root,
      signal (receive),
      signal (send) peer=\(ownLabels),
      ptrace (readby, tracedby),
      ptrace (read, trace) peer=\(ownLabels),

      deny /proc/{kcore,sysrq-trigger} rwklx,
      deny /proc/sys/kernel/{core_pattern,hotplug,modprobe} w,
      deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwklx,
      deny /sys/kernel/uevent_helper w,
    }

    """

  private var loading: Task<Bool, Never>?

  /// Loads the profile, replacing any older version. Returns its name, or nil if AppArmor cannot be used here.
  func ensureLoaded(logger: Logger) async -> String? {
    guard kernelText("/sys/module/apparmor/parameters/enabled").hasPrefix("Y") else { return nil }
    // An LXC guest sees AppArmor as enabled, but cannot load a profile. Its containers are confined by the profile that
    // the host applies to the guest.
    let isGuest = !IDMap(kernelText("/proc/self/uid_map")).isComplete
    if isGuest, access("/sys/kernel/security/apparmor", F_OK) != 0 { return nil }
    if let loading {
      guard await loading.value else { return nil }
      // Check that the profile is still loaded: restarting the AppArmor service may unload profiles that have no file.
      let loaded = kernelText("/sys/kernel/security/apparmor/profiles").split(separator: "\n")
      if loaded.contains(where: { $0.hasPrefix("\(Self.name) (") }) { return Self.name }
    }
    let load = Task { await Self.load(logger: logger) }
    loading = load
    return await load.value ? Self.name : nil
  }

  private static func load(logger: Logger) async -> Bool {
    var parser = ChildCommand("apparmor_parser", ["--replace", "--skip-cache"], input: .text(profile))
    parser.remedy = "install the apparmor package and restart warren"
    let reason: String
    do {
      // The timeout is generous, because a failed load is not retried until the daemon restarts.
      let exit = try await parser.text(timeout: .seconds(300), limit: 1 << 20)
      if exit.succeeded { return true }
      reason = exit.errors
    } catch { reason = "\(error)" }
    logger.warning(
      "apparmor.not-loaded", metadata: ["reason": "\(reason)", "effect": "containers run without a profile"])
    return false
  }
}
