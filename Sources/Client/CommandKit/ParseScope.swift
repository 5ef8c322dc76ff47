/// The command line that is being parsed, so that only the commands and options that it names are built. Building all
/// of them takes longer than most commands run.
package enum ParseScope {
  /// Nil builds everything, as help, completion and the suggestions of an error need it.
  @TaskLocal package static var arguments: [String]?
  /// Options are put under titles only for help: a debug build is five times slower to validate nested groups.
  @TaskLocal package static var showsTitles = false
}
