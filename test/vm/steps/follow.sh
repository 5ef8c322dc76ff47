# shellcheck shell=bash
check "a user who is not root deploys from a checkout" guest deploy_from_checkout
check "the timer is refused while that user is no administrator" guest timer_needs_administrator
check "the timer deploys a push, as that user" guest timer_deploys_push
check "--disable leaves no timer" guest disable_timer
