import Logging
import NodeDaemon

package enum JournalPrefix {
  /// Marks a line as an error for systemd's journal; empty when standard error goes elsewhere.
  package static var error: String { SystemdNotifier.logsToJournal ? DaemonLogHandler.priority(of: .error) : "" }
}
