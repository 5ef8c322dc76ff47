/// Lists, for each API message, the fields that viewers and deployers may read and set. An unlisted field is for
/// administrators only, and makes a test fail until it is listed.
enum FieldAccess {
  enum Level {
    case open
    /// Marked `~`: the field may be confidential. A viewer sees only whether it is set or, for a map, only the keys.
    case masked
    /// Marked `=`: a viewer sees only the name of each `NAME=VALUE`.
    case maskedValue
    /// Marked `-`: viewers and deployers may neither read nor set the field.
    case adminOnly
  }

  /// The level of each field, by message name and then by field name.
  static let levels: [String: [String: Level]] = {
    let marks: [Character?: Level] = ["~": .masked, "=": .maskedValue, "-": .adminOnly]
    var levels: [String: [String: Level]] = [:]
    var message = ""
    for word in table.split(whereSeparator: \.isWhitespace) {
      if word.hasSuffix(":") {
        message = String(word.dropLast())
      } else {
        let mark = marks[word.first]
        levels[message, default: [:]][String(word.dropFirst(mark == nil ? 0 : 1))] = mark ?? .open
      }
    }
    return levels
  }()

  private static let table = """
    AddressStatus: ip state detail
    AlertNotice: condition ended_at delivered flap_hold raised_at withdrawn
    AlertReceiver: id meta name format after stack -sealed_url redacted_url notices failure
    AlertSilence: subject until
    ApplyServicesRequest: changes request_id dry_run networks volumes secrets externals prune_stack stack
      inactive_services local_node_id explicit_volume_names intent rehearsal_id unless_files_needed
    ApplyServicesResponse: services changes warnings volumes resolved_paths findings operation_id previous_deploy
      effects update_id needs_files gaps
    AuditRecord: id meta caller serial action object stacks ~command result reason accepted
    AwaitedJob: revision job job_revision
    BackupDamage: found_at text
    BackupDestination: id meta name repository schedule keep stack max_freeze -sealed_credentials verify_every
      drill_schedule bandwidth
    BackupPolicy: method ~command ~verify verify_only
    BackupProgress: destination name step done_bytes total_bytes result lost damaged change left_out
    BackupRecord: meta destination_id subject attempted_at running error incomplete failures succeeded_at snapshot_id
      size_bytes frozen_for shares_disk progress damage last_data_at warning title stack exclusion
    BackupSelection: destination volume stack
    BackupSnapshot: id destination name time kind cluster_id stack node_id incomplete rewritten superseded damaged
    BackupStatus: destination next_run_at entries check drills
    BackupStatus.Entry: name node_id method state reason record stack left_out
    CertificateStatus: id name names source dns state expires_at next_order_at issuer serial hosts problem next_step
      cause detail failures
    ChangeRolloutRequest: id pause resume roll_back_to promote request_id
    ChangeRolloutResponse: service findings
    CheckDeployRequest: service_ids since wait_for_nodes until_started watch previous
    CheckDeployResponse: checked_at failures waiting notes progress keep_waiting
    CheckImagesRequest: stack
    CheckImagesResponse: checks
    CheckProgress: parts parts_read part_read_at all_read_at failed_read
    ClaimStackRequest: name node_id hostname named dry_run
    CommandProbe: ~command
    ComposeLifeCycle: allow_new_privileges states_restart hostname linked
    Condition: id kind severity subject since summary next_step detail nodes services stacks silenced actions
    ConditionSubject: kind name
    ContainerOptions: privileged sysctls extra_hosts dns dns_search dns_options groups shm_bytes tty stdin_open host_pid
      host_ipc security_options device_cgroup_rules pull_policy log_max_bytes log_max_files docker_api_paths
      exposed_ports keep_files unset_env cpu_shares memory_swap_bytes oom_score_adjust post_start pre_stop live_paths
      pre_start log_driver log_tag docker_logs log_address log_labels
    ContainerSpec: image ~entrypoint entrypoint_set ~args =env user working_directory hostname ~labels mounts read_only
      cap_add cap_drop devices init stop_signal stop_grace ulimits allow_new_privileges secrets secret_env configs
      options
    ControlServicesRequest: services action grace request_id signal stack
    ControlServicesResponse: services
    CopyDestination: task path source_name chown_to_user
    CopyFromTaskRequest: task path follow_link
    CopyFromTaskResponse: chunk
    CopyToTaskRequest: start chunk end
    CrashStreak: count since last_at last_run earlier
    CreateSecretRequest: name labels data request_id kind no_offline username
    CreateVolumeRequest: name labels driver request_id -options -node_id origin -owner
    CreateVolumeResponse: volume
    DNSChallenge: provider secret resolvers skip_propagation_check
    DataKey: kind scope slot name
    DataCheckpoint: taken_at copies uncovered
    DataLocation: node_id data_id volume trashed
    DeliveryFailure: count since last_at retry_at reason
    DeployIntent: services scope pull_missing start_exited builds files commit source -follows -ignore_docker
      -may_leave_data guard_docker from_compose_up
    DeployProblem: name message last_lines complete
    DeployProgress: name succeeded done total verb steps setbacks
    DeployScope: names recreated no_start keep_templates skip_dependencies extra_volumes renew_anonymous_volumes
    DeployWatch: rollouts jobs way_back lenient only_replicas skip_monitor optional
    DownService: name since virtual_ip image digest
    Drill: destination restore_time start_time
    EndRunRequest: task remove control
    Event: at kind action id name node_id message index caller stack services next_step length
    ExecRequest: start stdin resize stdin_closed
    ExecResponse: stdout stderr exit_code
    ExecStart: task service command env working_directory user tty size detach port
    ExitStatus: code reason at last_lines cause
    ExternalObject: kind name
    FailedRead: part parts error
    Failover: group_id epoch data_time automatic empty_volumes lossless last_seen_at
    FailoverRecord: at from_node_id to_node_id data_time
    FileSync: tree rules contents dry_run -data_id -exclusive -displaced
    FileSyncReport: written removed conflicts kept changed_in_cluster displaced replaces_database changes_anything
    FileTree: files
    FindLayerRequest: node_id digest
    FindLayerResponse: found
    Finding: kind severity object node_id position text path remedy
    FloatingAddress: ip subnet
    ForecastLossRequest: node_id drain only_harm move_volumes
    GRPCProbe: port service
    GetCallerResponse: name role browser methods expires_at renew_at node_id
    GetClusterInfoResponse: cluster_id leader_id leader_address servers commit_index version authority
    GetIngressRequest: page
    GetIngressResponse: settings proxy ~compose_file problems hosts next_page_token address_holders address_backups
    GetNetworkRequest: name
    GetNetworkResponse: network
    GetNodeRequest: id
    GetNodeResponse: node
    GetOperationRequest: id wait
    GetOperationResponse: operation
    GetSecretByNameRequest: name kind
    GetSecretByNameResponse: secret ~data
    GetServiceRequest: id
    GetServiceResponse: service tally
    GetStackRequest: name
    GetStackResponse: stack deploys commit summary
    GetStatusResponse: healthy conditions omitted silences nodes services gaps drained_nodes rebooting_nodes incidents
      failed_work outages skipped_stacks forecast drained_services
    Incident: service action count last_at work node_id length
    GetTaskRequest: id
    GetTaskResponse: task
    GetVolumeByNameRequest: name
    GetVolumeByNameResponse: volume
    HTTPProbe: port ~path
    HTTPSName: host port
    HealthCheck: exec http tcp grpc interval timeout retries start_period start_interval wait_for_first_success
    HealthTimings: interval timeout retries start_period start_interval
    Image: reference digest size_bytes created_at node_id in_use recorded_at is_local defaults platform spare
    ImageChange: service image old_digest new_digest revision ports
    ImageCheck: service image state checked_at running_digest tag_digest new_since newer_tag newer_major_tag note
      problem tag_problem failing_since announced announced_at scheduled_at tried_digests failure tags_compared
      may_follow postponed_since
    ImageFetch: request failure
    ImageRequest: requested_at revision reference digest pull_policy
    ImageUpdatePolicy: schedule min_age no_rehearsal
    ImportVolumeRequest: name node_id -replace -now strip_components chunk end
    ImportVolumeResponse: volume notes
    IngressHost: name service port from_labels certificate_expires_at problem
    IngressSettings: email acme_server acme_ca image constraints address trusted_proxies private_clients
    JobSchedule: expression time_zone timeout
    KeyNote: key counter user subpath
    LifecycleHook: ~command user working_directory =env privileged image settings
    ListAlertsRequest: page
    ListAlertsResponse: alerts next_page_token
    ListAuditRequest: page since by stack
    ListAuditResponse: records next_page_token
    ListBackupsResponse: destinations
    ListCertificatesRequest: page
    ListCertificatesResponse: certificates next_page_token private_authority
    ListImagesRequest: node_id defaults
    ListImagesResponse: images
    ListNetworksRequest: page
    ListNetworksResponse: networks next_page_token
    ListNodesRequest: page
    ListNodesResponse: nodes next_page_token
    ListOperationsRequest: page feature_level
    ListOperationsResponse: operations next_page_token
    ListPeersRequest: node_id
    ListPeersResponse: peers notes
    ListProcessesRequest: task
    ListProcessesResponse: processes
    ListSecretsRequest: page kind
    ListSecretsResponse: secrets next_page_token
    ListServicesRequest: page stack
    ListServicesResponse: services tallies next_page_token
    ListStacksRequest: -node_id
    ListStacksResponse: stacks -writable_paths
    ListTasksRequest: service node_id page current_only stack
    ListTasksResponse: tasks next_page_token
    ListUsageRequest: since points services node_id
    ListUsageResponse: usage notes history step
    ListVolumesRequest: page ask_nodes sizes paths deleted project
    ListVolumesResponse: volumes next_page_token notes
    LivePath: node_id source target copy_targets inode
    LoadImageRequest: chunk node_id
    LoadImageResponse: images
    LogBatch: source_indexes unix_nanoseconds lengths text sources
    LogEntry: at stream task_id service_name slot node_id line batch
    LogSource: stream task_id service_name slot node_id
    Meta: version created_at updated_at
    Mount: kind source target read_only tmpfs_size_bytes no_copy create propagation subpath tmpfs_options recursive
    Network: id meta name ~labels internal bindings services range
    NetworkAttachment: name aliases address
    Node: id meta roles labels availability description state message api_address raft_address runtime_problem keys
      member_id drain_deadline authority leaving forced keys_since drained_by_administrator disk_pressure faults
      clock_problem blocks relay_lane network_problem restart_deadline restarts_for_role -image_support
      reboot_deadline down_at returned_at flaps -followers -missing_paths
      reserved
    NodeDescription: hostname os architecture resources runtime_version warren_version kernel feature_level underlay
      own_ports data_directory floating_address devices boot_id outage started_at absent_since
    NodeLoss: node_id keeps_quorum effects -drain_obstacles
    LossEffect: kind name stack verdict cause reason advice writes_at_stake awaits gap node_ids
    LossSummary: computed_at outdated losses omitted
    NodeDevices: paths cdi problems
    NodeFaults: disk_low certificate_expires_at unreachable_peers mesh_down firewall_closed docker_copies
      disk_full lacks_inodes largest_items days_until_full dashboard_problem disks failed_helpers unfinished_takeovers
      takeover_running
    DiskFault: state directory own file_system lacks_inodes days_until_full ran_out_at services paths
    DiskItem: kind name id disk bytes files partial unused path
    DiskReport: node_id disks items notes
    MeasureDisksRequest: node time_limit containers_only disks_only
    MeasureDisksResponse: reports
    NodeDisk: directory total_bytes free_bytes total_inodes free_inodes services
    ObjectName: kind name
    Operation: id meta kind subject state step findings error_code error requested_node_id target_node_id volumes
      attempts drain_grace service_ids pruned deletes_volumes skips_trash restore staged_paths switched_paths failover
      undelete drill update copies garbage progress done_bytes total_bytes
    OwnPort: use port second_port yielded
    Page: size token
    Peer: node_id peer_id path endpoint relay_id last_handshake round_trip mtu
    Placement: constraints max_per_node spread
    ProjectFiles: files compose_files omitted env_files profiles machine directory
    ProjectFiles.File: path data mode
    ProtectionGap: kind subject summary next_step actions
    PublishedPort: host_ip host_port container_port protocol mesh assigned ipv6 public public_nodes
    PublicNodes: node_ids
    PullImageProgress: message done_bytes total_bytes image is_retry
    PullImageRequest: reference node_id for_services
    RaftServer: id address suffrage healthy last_contact lag reported_leader_id
    RelativeMount: target origin file has_content use_local untracked
    ReplicatedMode: replicas
    ResolvedPath: service_name target volume subpath
    Resources: nano_cpus memory_bytes
    RestartPolicy: condition delay max_attempts window unstated
    Restore: scope name destination at new_name node_id alone choices accept_rewritten partial rollback
    RollBackStackRequest: name to request_id from
    RollBackStackResponse: services findings operation_id deploy
    Rollout: kind state from_revision to_revision started_at ended_at message failures failed_tasks last_lines strategy
      keep canary_weights promotions promoted_at paused_by_failure rolled_back_by_failure rebalance patience
      automatic
    ScheduleState: next_run_at basis since used
    ScheduleState.Span: first last
    Secret: id meta name ~labels -sealed_data kind version version_created_at no_offline username bindings services
      highest_version
    SecretReference: name target uid gid mode secret_id version owned_by_user
    Service: id meta spec revision deleting tally revisions rollout waits_to_start waiting_for image_digests virtual_ip
      pins awaited_jobs control applied_control pulled_digest schedule_state port_node_id image_check state
      spare_image_node_id unprepared_revisions project_labels new_image_tried script guards_private_names
    ServiceChange: spec version position relative_mounts recreate no_start from_compose states_pull_policy
      build_repository built_image gateway_order any_gpu_vendor spreads_replicas life_cycle
    ServiceControl: stopped generation grace kill signal after_updates
    ServiceLogsRequest: service task follow tail since until accepts_batches skipped_tasks task_since
    ServiceRevision: number task made_at
    ServiceSpec: name ~labels replicated global task update rollback starts_after starts_after_completion
      starts_after_start schedule https http grpc backups standbys image_updates no_copy restarts_with
      default_standby no_standby disposable starts_after_optional
    ServiceState: level text
    ServiceTally: running desired updated unknown crashing
    SignalTaskRequest: task signal
    SilenceAlertsRequest: target duration
    SilenceAlertsResponse: silence
    Stack: name meta members borrowed deploys deleting pruned_images failed_deploys disowned -sealed_files files_deploy
      image_checks down_services down_deploy data_places -source project -machines
    StackDeploy: stack number meta previous restores adopted changes images -services -networks -secrets volumes failed
      caller digests previous_digests checkpoint commit changed_keys
    StackRollback: to from caller stopped keep replace
    StackSource: node_id checkout directory compose_files env_files profiles ignore_unsupported inputs variables commit
      -unfinished -rolled_back -failure -content_commit -digests -missing_variables -build_inputs -former_checkout
    StackSummary: name commit follow hold -source -update_id resume
    StackUpdate: source stage services no_rehearsal caller changes backup_destination backup_time previous_deploy fault
      ~last_lines serving start_time no_copy had_outage
    StandbyPolicy: node_id interval failover max_loss max_freeze bandwidth wal wal_mode
    StandbyStatus: node_id state age reason policy volumes failover_obstacle auto_ready last_failover verification
      size_bytes wal_lag wal_problem fenced manual_reason in_sync async_reason not_kept
    StandbyVerification: verified_at ~differences difference_count
    StartRestoreRequest: restore dry_run request_id
    StartRestoreResponse: operation findings choices
    StartRunRequest: service request_id declared overrides ports service_ports attach tty remove local_node_id
    StartRunResponse: task findings
    StartUpdateRequest: stack services no_rehearsal deploy request_id no_copy -mount_changes
    StartUpdateResponse: operation
    StepSettings: ~entrypoint entrypoint_set privileged read_only cap_add cap_drop groups limits
    StreamEventsRequest: follow kinds since until notable
    SuggestedAction: kind target whole_step
    SupersededData: volume_name at data_time last_seen_at
    SyncFilesRequest: volume sync chunk
    SyncFilesResponse: report restarts_users trash_id notes
    SyncedFile: path kind size digest mode
    TCPProbe: port
    Task: id meta service_id service_name slot node_id revision spec desired_state status proven_at running_since
      failed_on_node
      crashes standby retired_at superseded_by image_digest rollback_image starts_after address volumes volume_note
      hostname lingers paths awaits_verification next_image control run data_findings starts_after_healthy
      leaves_files files_of node_down script
    TaskHealth: state ready output last_lines
    TaskProcess: task_id pid parent_pid user age cpu_time resident_bytes command
    TaskRun: job scheduled_at attached remove timeout preferred_node_id only_container step
    TaskSpec: container limits reservations restart placement network ports pids_limit readiness liveness
      ignore_image_health networks network_aliases pin dns_round_robin network_of image_check_timings
    TaskStatus: attempt state message since container_id pid address last_exit next_attempt_at health image_check
      standby image_digest mounted_volumes anonymous_volumes exposed_ports next_image post_start_done post_start_failure
      warnings stopped control_generation loaded_digest memory_kills started_at
    MemoryKills: attempt count last_at
    TerminalSize: columns rows
    Ulimit: name soft hard
    Undelete: node_id trashed new_name replace replaces_empty
    Underlay: public_key port addresses routes firewall_problem remote_hosts
    UpdateFailure: at reason deployed
    UpdateNodeRequest: id availability drain_grace -labels -removed_labels -upgrading -rebooting
    UpdateNodeResponse: node leaving_tasks
    UpdatePolicy: slots percent delay order monitor failure_action max_failure_ratio strategy keep canary_weights
    UpdateServiceRequest: id version spec replicas request_id force renew_anonymous_volumes -release_pins -now
      local_node_id
    UpdateServiceResponse: service previous_replicas findings
    Usage: node_id task_id container_id service stack slot at cpu_seconds memory_bytes memory_limit_bytes
      network_received_bytes network_sent_bytes disk_read_bytes disk_written_bytes processes name cpu_percent tasks
      cache_bytes
    UsagePeriod: from to seconds cpu_percent cpu_peak_percent cpu_peak_at throttled_percent memory_bytes
      memory_peak_bytes memory_peak_at network_received_bytes network_sent_bytes disk_read_bytes disk_written_bytes
      disk_free_bytes
    UsageSeries: name is_node total periods
    Volume: id meta name ~labels driver ~options node_id data_id has_data owner transfer hold bindings last_users
      used_at backup inherited_backup path origin disposal -sealed_options standby declared_standby superseded
      epoch_start services size_bytes unknown missing deleted_at empty last_backup_at standby_status -keys -notes
      shared node_down
    VolumeBinding: target volume_id name data_id ~options new pins anonymous path bound_at creates_subpath sealed note
      mount spread
    SharedStorage: mounts unavailable_node_ids spread_service_names moving
    NodeMount: point type -source
    VolumeOrigin: project path
    VolumeOwner: service_id service_name slot target superseded renewed
    VolumeTransfer: action data_id term
    VolumeUser: service_name stack slot
    WatchTasksRequest: service node_id
    WatchTasksResponse: kind task
    """
}
