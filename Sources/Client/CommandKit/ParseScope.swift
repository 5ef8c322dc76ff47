/// The command line that is being parsed, so that only the commands and options that it names are built. Building all
/// commands would take longer than running most of them.
package enum ParseScope {
  /// The arguments being parsed. If nil, everything is built, as help, completion and an error's suggestions require.
  @TaskLocal package static var arguments: [String]?
  /// Whether options are grouped under titles. This is set only for help, because a debug build validates nested groups
  /// five times more slowly.
  @TaskLocal package static var showsTitles = false
}
