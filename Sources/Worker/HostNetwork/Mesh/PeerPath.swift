import ClusterModel

/// Chooses the path to one peer. It does no I/O and reads no clock: `now` is the time since an arbitrary fixed moment.
///
/// A path is an endpoint of the WireGuard peer. The peer's address through a relay is just another endpoint. WireGuard
/// moves a peer's endpoint to wherever its last packet came from, so when one end finds a path, the other end switches
/// too.
struct PeerPath {
  /// The peer's state as read from the WireGuard device.
  struct Reading {
    var endpoint: HostPort?
    var receivedBytes: UInt64 = 0
    var sentBytes: UInt64 = 0
  }

  struct Candidates {
    /// The direct endpoints, in order of preference.
    var direct: [HostPort] = []
    /// The peer's endpoint as the relays see it. Using it requires both ends to send at the same time (hole punching).
    var observed: HostPort?
    var relayed: [HostPort] = []
    /// Whether the current endpoint leads through a relay.
    var isRelayed = false
  }

  enum Action: Equatable {
    case move(HostPort)
    /// Removes the WireGuard peer and adds it again. This starts a handshake immediately instead of after 5 s. It also
    /// makes WireGuard forget the peer's last handshake timestamp, so a peer whose clock went back is accepted again.
    case restart(HostPort)
    case probe(sequence: UInt16, trial: UInt8? = nil, isFullSize: Bool = false)
  }

  /// The shortest wait for a probe's reply, after which the peer counts as silent and another path is tried.
  private static let shortestTimeout = Duration.seconds(3)
  /// The timeout for a peer whose firewall drops probes. WireGuard answers any data with a keepalive within 10 s.
  private static let keepaliveTimeout = Duration.seconds(13)
  /// The size of WireGuard's first handshake message.
  private static let initiationSize: UInt64 = 148
  static let tickInterval = Duration.milliseconds(500)
  private static let longestTrialPause = Duration.seconds(600)
  /// A path without traffic for this long is probed less often, which saves data on a metered link.
  static let quietAfter = Duration.seconds(120)
  /// The interval between probes on a quiet path. It must be less than `MeshPaths.restartGrace`.
  static let quietInterval = Duration.seconds(12)

  private struct Trial {
    var target: HostPort
    var fallback: HostPort
    var step: Duration
    var stepsLeft = 4
    var nextStep: Duration
    var probes: Set<UInt16> = []
    var hasWorked = false
  }

  private(set) var endpoint: HostPort?
  private(set) var isSilent = false
  private(set) var roundTrip: Duration?
  /// Whether full-size probes are lost while small ones arrive.
  private(set) var dropsLargePackets = false

  private var reading: Reading?
  private var wasHeard = false
  /// Whether a probe was answered in this WireGuard session. From then on, only probe replies prove that the path
  /// works, because other packets still arrive when the path fails in one direction only.
  private var answersProbes = false
  /// When the tunnel began to receive data although no probe has been answered; nil once a probe is answered.
  private var unconfirmedSince: Duration?
  private var lastData = Duration.zero
  private var lastTick: Duration?
  private var unansweredSince: Duration?
  /// The search for a working path: the index of the current candidate, and when to try the next.
  private var search: (attempt: Int, until: Duration)?
  private var sequence: UInt16 = 0
  private var lastProbe: Duration?
  /// The send times of recent unanswered probes, by sequence number.
  private var outstanding: [UInt16: Duration] = [:]
  private var lastReply = Duration.zero
  /// The bytes of probes that were sent but are not yet in the device's sent-bytes counter. If that counter grows by
  /// more than this, the tunnel is carrying application traffic.
  private var probeBytes = 0
  private var busyUntil = Duration.zero
  private var largeProbe: (sequence: UInt16, at: Duration, losses: Int, isOpen: Bool)?
  private var trial: Trial?
  private var trials = 0
  private var nextTrial: Duration?

  /// The time of an extra `tick`, if one is needed before the next regular one.
  var wakeUp: Duration? { trial?.nextStep }
  var isConnected: Bool { wasHeard && search == nil && !isSilent }

  /// Whether the tunnel works although a firewall drops the probes or their replies.
  func dropsProbes(now: Duration) -> Bool { isConnected && now - (unconfirmedSince ?? now) >= .seconds(5) }

  /// - Parameter interval: the time between probes on an idle and on a busy path; nil when the peer is not wanted.
  /// - Parameter leads: whether this node, not the peer, proposes attempts to replace a relay with a direct path.
  mutating func tick(
    _ new: Reading, _ candidates: Candidates, interval: (idle: Duration, busy: Duration)?, leads: Bool, now: Duration
  ) -> [Action] {
    skipOwnPause(now: now)
    observe(new, now: now)
    if trial != nil { return continueTrial(now: now) }
    guard let interval else {
      (unansweredSince, search, isSilent) = (nil, nil, false)
      unconfirmedSince = nil
      return []
    }
    if let since = unansweredSince {
      let deadline = deadline(ofProbeAt: since)
      isSilent = isSilent || now >= deadline
      let nextPathAt = search?.until ?? (wasHeard ? deadline : since + .seconds(1))
      if now >= nextPathAt { return tryNext(candidates, now: now) + [probe(now: now)] }
      let isReplyUnlikely = isSilent || dropsProbes(now: now)
      let pause = isReplyUnlikely ? interval.busy : Self.tickInterval / 2
      let isRetryDue = now - (lastProbe ?? since) >= pause
      return isRetryDue ? [probe(now: now)] : []
    }
    if leads, let proposal = proposal(candidates, now: now) { return [proposal] }
    let isBusy = now < busyUntil || unconfirmedSince != nil
    let isQuiet = !isBusy && now - busyUntil >= Self.quietAfter && !dropsLargePackets
    let idle = isQuiet ? max(interval.idle, Self.quietInterval) : interval.idle
    let sizeInterval = Duration.seconds(isBusy ? 5 : isQuiet ? 600 : 60)
    let large = wasHeard ? checkSize(every: sizeInterval, now: now) : []
    // Probe a little early, since ticks are never exactly on time.
    let isDue = lastProbe.map { now - $0 >= (isBusy ? interval.busy : idle) - Self.tickInterval / 4 } ?? true
    let needsSmallProbe = isDue || !large.isEmpty
    return large + (needsSmallProbe ? [probe(now: now)] : [])
  }

  mutating func probe(trial: UInt8? = nil, now: Duration) -> Action {
    sequence &+= 1
    outstanding[sequence] = now
    outstanding[sequence &- 16] = nil
    (lastProbe, unansweredSince) = (now, unansweredSince ?? now)
    probeBytes += 256
    return .probe(sequence: sequence, trial: trial)
  }

  mutating func received(_ packet: ProbePacket, _ candidates: Candidates, now: Duration) -> [Action] {
    if packet.isReply {
      heard()
      answersProbes = true
      unconfirmedSince = nil
      lastReply = now
      if let sent = outstanding.removeValue(forKey: packet.sequence) { roundTrip = now - sent }
      if let large = largeProbe, large.sequence == packet.sequence {
        (largeProbe, dropsLargePackets) = ((large.sequence, large.at, 0, false), false)
      }
      if trial?.probes.contains(packet.sequence) == true { trial?.hasWorked = true }
    } else {
      probeBytes += packet.size + 64
      receivedData(now: now)
      // A probe from a silent peer suggests that it has found a working path. Probe back now, so that a reply confirms
      // the path before this node tries the next candidate.
      if isSilent, now - (lastProbe ?? .zero) >= Self.tickInterval / 2 { return [probe(now: now)] }
    }
    // If the probe proposes a direct path, try it now. The proposer starts on the reply, half a round trip later.
    return packet.probe.trial.map { beginTrial(Int($0), candidates, now: now) } ?? []
  }

  private mutating func observe(_ new: Reading, now: Duration) {
    defer { reading = new }
    if new.endpoint != endpoint, trial == nil { largeProbe = nil }
    endpoint = new.endpoint
    guard let old = reading else { return wasHeard = new.receivedBytes > 0 }
    // The counters start from zero again after a restart. Handshake initiations do not count as data, because a peer
    // sends them even when it receives nothing from this node.
    let received = new.receivedBytes - (new.receivedBytes < old.receivedBytes ? 0 : old.receivedBytes)
    if !received.isMultiple(of: Self.initiationSize) { receivedData(now: now) }
    probeBytes = min(probeBytes - Int(clamping: new.sentBytes - min(old.sentBytes, new.sentBytes)), 3000)
    if probeBytes < -300 { (probeBytes, busyUntil) = (0, now + .seconds(30)) }
  }

  private mutating func receivedData(now: Duration) {
    lastData = now
    guard !answersProbes else { return }
    heard()
    unconfirmedSince = unconfirmedSince ?? now
  }

  private func deadline(ofProbeAt sent: Duration) -> Duration {
    if unconfirmedSince != nil { return sent + Self.keepaliveTimeout }
    let timeout = max(Self.shortestTimeout, min(roundTrip ?? .zero, .seconds(2)) * 3)
    // A saturated link loses probes too, so extend the deadline while data arrives, up to twice the timeout.
    return min(max(sent, lastData), sent + timeout) + timeout
  }

  /// Extends the deadlines by the time this process was paused, since it could not read replies then.
  private mutating func skipOwnPause(now: Duration) {
    let pause = now - (lastTick ?? now) - Self.tickInterval * 2
    lastTick = now
    guard pause > .zero else { return }
    unansweredSince = unansweredSince.map { min($0 + pause, now) }
    search?.until += pause
  }

  private mutating func heard() { (wasHeard, isSilent, unansweredSince, search) = (true, false, nil, nil) }

  private mutating func tryNext(_ candidates: Candidates, now: Duration) -> [Action] {
    let all = candidates.direct + candidates.relayed
    guard !all.isEmpty else { return [] }
    // If the path has only just failed, try a relay first, and keep the session, which is still valid.
    let hasJustFailed = wasHeard && search == nil
    var attempt = search.map { $0.attempt + 1 } ?? (hasJustFailed ? candidates.direct.count : 0)
    if all[attempt % all.count] == endpoint, all.count > 1 { attempt += 1 }
    search = (attempt, now + .seconds(min(1 + attempt / all.count, 3)) - Self.tickInterval / 4)
    (trials, nextTrial) = (0, nil)
    let next = all[attempt % all.count]
    if !hasJustFailed {
      reading?.receivedBytes = 0
      // The restart forces a new handshake, so any data received afterwards proves that both directions work.
      answersProbes = false
      unconfirmedSince = nil
    }
    return [hasJustFailed ? .move(next) : .restart(next)]
  }

  /// Tests the path's MTU by sending a full-size probe at each interval. A lost probe is retried up to twice.
  private mutating func checkSize(every interval: Duration, now: Duration) -> [Action] {
    var losses = 0
    if let large = largeProbe {
      if large.isOpen, now - large.at >= .seconds(1) + (roundTrip ?? .zero) {
        losses = lastReply > large.at ? large.losses + 1 : 0
        if losses >= 3 { dropsLargePackets = true }
        largeProbe?.isOpen = false
      }
      guard (1...2).contains(losses) && !dropsLargePackets || now - large.at >= interval else { return [] }
    }
    sequence &+= 1
    largeProbe = (sequence, now, losses, true)
    probeBytes += 1500
    return [.probe(sequence: sequence, isFullSize: true)]
  }

  /// Returns a probe that asks a relayed peer to try a direct path, if an attempt is due. The interval between attempts
  /// grows, because each failed attempt loses a few packets.
  private mutating func proposal(_ candidates: Candidates, now: Duration) -> Action? {
    guard candidates.isRelayed else {
      nextTrial = nil
      return nil
    }
    let pause = min(.seconds(1 << min(trials / 2, 10)), Self.longestTrialPause)
    guard let due = nextTrial, now >= due else {
      nextTrial = nextTrial ?? now + pause
      return nil
    }
    (trials, nextTrial) = (trials + 1, nil)
    return probe(trial: UInt8(truncatingIfNeeded: trials - 1), now: now)
  }

  /// Starts testing a direct path. Both nodes switch endpoints at the same time. This punches holes in NATs that
  /// preserve ports, and keeps late relayed packets from making WireGuard switch back to the relay.
  private mutating func beginTrial(_ number: Int, _ candidates: Candidates, now: Duration) -> [Action] {
    let listed = candidates.direct.isEmpty ? nil : candidates.direct[number / 2 % candidates.direct.count]
    guard trial == nil, candidates.isRelayed, let fallback = endpoint,
      let target = number.isMultiple(of: 2) ? listed ?? candidates.observed : candidates.observed ?? listed
    else { return [] }
    trial = Trial(
      target: target, fallback: fallback, step: min(max(roundTrip ?? .zero, .milliseconds(50)), .milliseconds(300)),
      nextStep: now)
    return continueTrial(now: now)
  }

  private mutating func continueTrial(now: Duration) -> [Action] {
    guard var current = trial, now >= current.nextStep else { return [] }
    // Switch only if the endpoint is still the relay: WireGuard may already have learned another direct endpoint.
    let moves: [Action] = endpoint == current.fallback ? [.move(current.target)] : []
    guard current.stepsLeft > 0 else {
      (trial, largeProbe, unansweredSince) = (nil, nil, nil)
      return current.hasWorked ? [] : [.move(current.fallback)]
    }
    let probe = probe(now: now)
    current.probes.insert(sequence)
    (current.stepsLeft, current.nextStep) = (current.stepsLeft - 1, now + current.step)
    trial = current
    return moves + [probe]
  }
}
