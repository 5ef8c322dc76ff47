/// The command line that is being parsed, so that only the commands and options that it names are built. Building all
/// of them takes longer than most commands run.
package enum ParseScope {
  /// The arguments being parsed. If nil, everything is built, as help, completion and an error's suggestions require.
  @TaskLocal package static var arguments: [String]?
  /// Whether options are grouped under titles. Set only for help: nested groups validate five times slower in debug.
  @TaskLocal package static var showsTitles = false
}
