import Logging
import NodeDaemon

package enum JournalPrefix {
  /// The prefix that marks a line as an error in systemd's journal. Empty if standard error does not go to the journal.
  package static var error: String { SystemdNotifier.logsToJournal ? DaemonLogHandler.priority(of: .error) : "" }
}
