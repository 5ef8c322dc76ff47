/// The work that a `RawNode` asks its caller to do. A caller that does not store and apply in the background does the
/// work in this order:
///
/// 1. Send `messages`.
/// 2. Write `hardState`, `snapshot` and `entries`, and sync them if `mustSync`. Only then send `messagesAfterAppend`.
/// 3. Apply `committedEntries`. Only then step `messagesAfterApply`.
///
/// Messages addressed to the member itself are stepped, not sent. Writes must finish in the order in which they were
/// handed out, and so must applies.
package struct Ready: Sendable {
  /// The new leader and role; nil if neither has changed.
  package var softState: SoftState?
  /// The hard state to store; nil if it has not changed.
  package var hardState: HardState?
  /// A snapshot that replaces the log. It must be stored before any later entries.
  package var snapshot: Snapshot?
  /// The entries to store. They overwrite the stored log from `entries[0].index` onward.
  package var entries: [Entry] = []
  /// The entries to apply, in order. With asynchronous writes they are already durable on this member.
  package var committedEntries: [Entry] = []
  package var readStates: [ReadState] = []
  package var messages: [Message] = []
  package var messagesAfterAppend: [Message] = []
  package var messagesAfterApply: [Message] = []
  /// Whether the write must be synced. A write that changes only the commit index needs no sync, because the member can
  /// relearn that index after a crash.
  package var mustSync = false

  /// Whether there is anything to store, or any message that must wait for earlier writes.
  package var hasAppend: Bool {
    hardState != nil || snapshot != nil || !entries.isEmpty || !messagesAfterAppend.isEmpty
  }
}
