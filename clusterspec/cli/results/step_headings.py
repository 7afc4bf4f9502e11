"""The headings of the step reference, by the name of the step's function."""

LIBRARY_HEADINGS = {
    "press_keys": "Press a key",
    "click_with_gesture": "Double-click or right-click",
    "hover_over_element": "Hover over an element",
    "drag_element": "Drag an element",
    "dismiss_optional_dialog": "Dismiss a dialog if it appears",
    "click_optional_element": "Click an element if it appears",
    "check_element": "Check an element",
    "save_page_part": "Save the page URL or text",
    "save_element_text": "Save the text of a field or element",
    "_override_login": "Describe the login form",
    "sign_user_in": "Sign in",
    "check_login_denied": "Check that a user cannot sign in",
    "check_access_denied": "Check that access is denied",
    "sign_user_out": "Sign out",
    "check_signed_out": "Check that a user is signed out",
    "open_page": "Open a page",
    "click_element": "Click an element",
    "fill_field": "Fill in a field",
    "select_option": "Select an option",
    "set_checkbox": "Set a checkbox",
    "upload_file": "Upload a file",
    "check_text_shown": "Check that a text is shown",
    "check_text_absent": "Check that a text is not shown",
    "set_base_url": "Set the base URL",
    "set_header": "Set a request header",
    "_allow_cookies": "Also send cookies",
    "send_request": "Send a request",
    "check_response": "Check the response",
    "check_response_time": "Check the response time",
    "save_response_part": "Save a part of the response",
    "check_port": "Check a TCP port",
    "check_dns_record": "Check a DNS record",
    "check_field": "Check or save a field of an object",
    "run_command": "Run a command in a pod",
    "check_command_output": "Check or save the command output",
    "check_cron_job_run": "Run a CronJob",
    "restart_and_wait": "Restart a workload",
    "check_sysctl": "Check a sysctl",
    "check_file": "Check a file on a node",
    "check_mount": "Check a mount",
    "check_kernel_module": "Check a kernel module",
    "check_service": "Check a service on a node",
    "check_query": "Check a PromQL query",
    "check_vault_keys": "Check the keys of a Vault secret",
    "begin_canary_creation": "Create a canary",
    "begin_canary_check": "Check a canary",
    "defer_step": "Run a step afterwards",
}
"""A step that is not listed gets its function's name as its heading."""

OTHER_STEPS = {
    "workload_is_available": (
        "Check a workload",
        "Wait until all pods are up to date and ready. A workload that is scaled to zero fails.",
    ),
    "every_workload_is_available": (
        "Check every workload in a namespace",
        "Wait until the namespace has workloads and all are available. DaemonSets that select no node are ignored.",
    ),
    "object_meets_condition": (
        "Check a condition",
        "Wait until a condition of an object is `True`. Add the API group if the kind is ambiguous.",
    ),
    "url_answers": (
        "Check that a URL responds",
        "Wait for a 2xx status, and for the text if one is given. A login page fails.",
    ),
    "url_has_status": (
        "Check the status of a URL",
        "Wait for this HTTP status. A 2xx status from a login page fails.",
    ),
    "url_redirects": (
        "Check a redirect",
        "Wait for a redirect to this URL. The query is ignored unless the expected URL has one.",
    ),
    "url_requires_login": (
        "Check that a URL requires a login",
        "Wait until an anonymous request ends at a login, on the host after `at` if one is given.",
    ),
    "name_resolves": (
        "Check that a hostname resolves",
        "Wait for any address, or for exactly these addresses. Only the IP versions that you list are compared.",
    ),
    "certificate_is_valid": (
        "Check a TLS certificate",
        "Wait until the certificate is trusted, covers the host, and stays valid for the given number of days.",
    ),
    "host_works": (
        "Check a published host",
        "Wait until a host of an Ingress or a route passes every [website check](../check/websites.md).",
    ),
    "certificate_authority": (
        "Trust a private CA",
        "Use this PEM file as the scenario's CA bundle. A relative path starts at the suite's folder.",
    ),
    "backup_is_restored": (
        "Restore a backup",
        "Begin a [restore test](drills.md) of a PVC or database. `by` selects a backup, and `from` a dump in it.",
    ),
    "backup_is_restored_by_command": (
        "Restore a backup with your own command",
        "Begin a restore test with [the command](drills.md#supported-backups) in the doc string below the step.",
    ),
    "application_is_started": (
        "Start an application on the restored data",
        "Start the named workload, or else the one that mounts the most recently restored PVC.",
    ),
    "file_has": (
        "Check a restored file",
        "Require a restored file to contain a text, or not to be empty.",
    ),
    "query_gives": (
        "Query a restored database",
        "Require an SQL query to return this row among its results. Separate the columns with ` | `.",
    ),
    "page_has": (
        "Check a page of the restored application",
        "Require a text in a page of the application that was started last. The default port is its first one.",
    ),
    "backup_is_young": (
        "Check the age of the backup",
        "Limit the age in hours or days. The age is unknown if the backup was restored with your own command.",
    ),
    "has_files": (
        "Compare the restored files",
        "[Compare](drills.md#compare-with-the-original) names, sizes and checksums with the live PVC.",
    ),
    "has_rows": (
        "Compare the restored rows",
        "[Compare](drills.md#compare-with-the-original) each table with the live database.",
    ),
    "serves_repositories": (
        "Compare the restored Git repositories",
        "[Compare](drills.md#compare-with-the-original) the branches and tags with the live Git server.",
    ),
    "page_lists": (
        "Compare a list of the restored application",
        "Compare a JSON list with the live application's. The two fields hold an item's name and its creation time.",
    ),
}
"""The heading and the description of each shared step outside the library, whose docstring has only examples."""
