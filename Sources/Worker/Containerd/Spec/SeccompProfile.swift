import OCI

/// The system calls a container may make. Other calls fail with EPERM, except `clone3` (ENOSYS).
///
/// This is Docker's default profile (https://docs.docker.com/engine/security/seccomp). A call that needs a capability
/// is allowed only when the container has that capability.
enum SeccompProfile {
  private typealias Rule = RuntimeSpec.Seccomp.Rule
  private typealias Argument = RuntimeSpec.Seccomp.Argument

  private static let noSuchSystemCall: UInt32 = 38
  private static let addressFamilyALG: UInt64 = 38
  private static let addressFamilyVsock: UInt64 = 40
  /// CLONE_NEWNS | NEWCGROUP | NEWUTS | NEWIPC | NEWUSER | NEWPID | NEWNET.
  private static let cloneNamespaceFlags: UInt64 = 0x7e02_0000
  /// The allowed arguments of personality(2): plain Linux, optionally with PER_LINUX32 or UNAME26 or both, and
  /// 0xffffffff, which only queries the current value.
  private static let personalities: [UInt64] = [0x0, 0x8, 0x20000, 0x20008, 0xffff_ffff]

  /// - Parameters:
  ///   - architecture: as in image platforms: `amd64`, `arm64`….
  ///   - capabilities: the container's bounding set.
  static func profile(architecture: String, capabilities: [String]) -> RuntimeSpec.Seccomp {
    var rules = [Rule(.allow, allowed + ["ptrace"])]
    rules += personalities.map { Rule(.allow, ["personality"], args: [Argument(0, .equal, $0)]) }
    rules += socketRules
    if let extra = byArchitecture[architecture] { rules.append(Rule(.allow, extra)) }
    rules += capabilities.compactMap { name in byCapability[name].map { Rule(.allow, $0) } }
    if !capabilities.contains("CAP_SYS_ADMIN") {
      rules.append(Rule(.allow, ["clone"], args: [Argument(0, .maskedEqual, cloneNamespaceFlags, valueTwo: 0)]))
      // seccomp cannot inspect clone3's flags, which are behind a pointer. ENOSYS makes libc fall back to clone.
      rules.append(Rule(.errno, ["clone3"], errnoRet: noSuchSystemCall))
    }
    return RuntimeSpec.Seccomp(
      defaultAction: .errno, architectures: filterArchitectures[architecture] ?? [], syscalls: rules)
  }

  /// Allows every socket family except AF_ALG (kernel crypto, often attacked) and AF_VSOCK (reaches the hypervisor).
  /// A rule cannot compare one argument twice, so there are three rules: below, between and above those two numbers.
  private static let socketRules = [
    Rule(.allow, ["socket"], args: [Argument(0, .less, addressFamilyALG)]),
    Rule(.allow, ["socket"], args: [Argument(0, .equal, addressFamilyALG + 1)]),
    Rule(.allow, ["socket"], args: [Argument(0, .greater, addressFamilyVsock)]),
  ]

  private static let filterArchitectures = [
    // x32 is left out: few kernels enable it, and each architecture lengthens the filter and slows a container's start.
    "amd64": ["SCMP_ARCH_X86_64", "SCMP_ARCH_X86"],
    "arm64": ["SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM"],
    "arm": ["SCMP_ARCH_ARM"],
    "riscv64": ["SCMP_ARCH_RISCV64"],
  ]

  private static let armCalls = [
    "arm_fadvise64_64", "arm_sync_file_range", "breakpoint", "cacheflush", "set_tls", "sync_file_range2",
  ]

  private static let byArchitecture = [
    "amd64": ["arch_prctl", "modify_ldt"],
    "arm64": armCalls,
    "arm": armCalls,
    "riscv64": ["riscv_flush_icache", "riscv_hwprobe"],
  ]

  private static let byCapability = [
    "CAP_DAC_READ_SEARCH": ["open_by_handle_at"],
    "CAP_SYS_ADMIN": [
      "bpf", "clone", "clone3", "fanotify_init", "fsconfig", "fsmount", "fsopen", "fspick", "lookup_dcookie",
      "lsm_get_self_attr", "lsm_list_modules", "lsm_set_self_attr", "mount", "mount_setattr",
      "move_mount", "open_tree", "perf_event_open", "quotactl", "quotactl_fd", "setdomainname", "sethostname", "setns",
      "syslog", "umount", "umount2", "unshare",
    ],
    "CAP_SYS_BOOT": ["reboot"],
    "CAP_SYS_CHROOT": ["chroot"],
    "CAP_SYS_MODULE": ["delete_module", "finit_module", "init_module"],
    "CAP_SYS_PACCT": ["acct"],
    "CAP_SYS_PTRACE": ["kcmp", "pidfd_getfd", "process_madvise"],
    "CAP_SYS_RAWIO": ["ioperm", "iopl"],
    "CAP_SYS_TIME": ["clock_settime", "clock_settime64", "settimeofday", "stime"],
    "CAP_SYS_TTY_CONFIG": ["vhangup"],
    "CAP_SYS_NICE": ["get_mempolicy", "mbind", "set_mempolicy", "set_mempolicy_home_node"],
    "CAP_SYSLOG": ["syslog"],
    "CAP_BPF": ["bpf"],
    "CAP_PERFMON": ["perf_event_open"],
  ]
}
