"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import LOGS, Rule

CRASH_LOOP_BACK_OFF = Rule(
    "CrashLoopBackOff",
    summary="A container keeps ending.",
    remediation="Correct what its log says, or roll back the last change.",
    failing="A container has ended five times after a second each, and has just been started again.",
    harmless="Several containers of a node ended together, when the node was restarted.",
    check="workloads",
    needs=("Pod",),
    repeats=True,
)
IMAGE_PULL_BACK_OFF = Rule(
    "ImagePullBackOff",
    summary="A node cannot pull the image of a container.",
    remediation="Read its status and Events: `kubectl describe`",
    failing="The registry has no such tag.",
    harmless="A pull failed once, and the container runs now.",
    check="workloads",
    grace=45,
    needs=("Pod",),
    repeats=True,
)
INVALID_IMAGE_NAME = Rule(
    "InvalidImageName",
    summary="The kubelet does not try to pull an image: its name is malformed, or its pull policy is Never.",
    remediation="Correct the image or its imagePullPolicy.",
    failing="The name of an image has capital letters.",
    harmless="An image with the policy Never is on the node.",
    check="workloads",
    needs=("Pod",),
    permanent=True,
    own_reasons=("ErrImageNeverPull",),
)
CREATE_CONTAINER_ERROR = Rule(
    "CreateContainerError",
    summary="The kubelet cannot create or start a container.",
    remediation="Read its status and Events: `kubectl describe`",
    failing="A container must not run as root, and its image does.",
    harmless="A container is being created.",
    check="workloads",
    needs=("Pod",),
    own_reasons=("CreateContainerConfigError", "RunContainerError", "PostStartHookError"),
)
READINESS_FLAPS = Rule(
    "ReadinessFlaps",
    summary="A container is ready now, but has failed its readiness probe again and again while it ran.",
    remediation="",
    failing="A probe has failed 80 times in ten hours, last a few minutes ago.",
    harmless="It failed 80 times in a row, while the container started.",
    check="workloads",
    level="warning",
    needs=("Pod", "Event"),
)
JOB_FAILED = Rule(
    "JobFailed",
    summary="The last Job of a CronJob failed, or a single Job did within a day, or one that GitOps keeps in place.",
    remediation="Run it again, and read its log.",
    failing="The last backup ended with `access denied`.",
    harmless="A Job that an operator made failed half a year ago.",
    check="jobs",
    grace=45,
)
SCHEDULE_MISSED = Rule(
    "ScheduleMissed",
    summary="A CronJob no longer starts its Jobs.",
    remediation="Check its startingDeadlineSeconds, and the controller manager.",
    failing="A daily CronJob last started five days ago.",
    harmless="A CronJob for office hours rests in the evening of its controller's time zone.",
    check="jobs",
    grace=3600,
    needs=("CronJob",),
)
JOBS_DO_NOT_END = Rule(
    "JobsDoNotEnd",
    summary="Several Jobs of a CronJob run ten times as long as the earlier ones.",
    remediation="Read the log of the oldest, and set activeDeadlineSeconds.",
    failing="Two Jobs have run for hours, and the one before them took twenty seconds.",
    harmless="The one before them took hours too.",
    check="jobs",
    level="warning",
    grace=3600,
    needs=("CronJob", "Job"),
)
BACKUP_INCOMPLETE = Rule(
    "BackupIncomplete",
    summary="A backup succeeded, and its log says that it left out data.",
    remediation="Check what it is told to save, and list what its last backup holds.",
    failing="The log of a backup says that its source does not exist, and that it skips it.",
    harmless="A Job that cleans up says the same.",
    check="jobs",
    level="warning",
    needs=("CronJob", "Pod", LOGS),
)
UNAVAILABLE = Rule(
    "Unavailable",
    summary="A workload has fewer ready pods than it wants, and no pod tells why.",
    remediation="",
    failing="A DaemonSet wants two pods, and has one.",
    harmless="A Deployment was scaled up seconds ago.",
    check="workloads",
    grace=45,
)
PROGRESS_DEADLINE_EXCEEDED = Rule(
    "ProgressDeadlineExceeded",
    summary="A rollout has made no progress within its deadline.",
    remediation="Find out why its new pods do not become available, or roll it back.",
    failing="A Deployment has the condition Progressing=False with this reason.",
    harmless="Its rollout has begun, and its deadline is ahead.",
    check="workloads",
    permanent=True,
)
SELECTS_NO_NODE = Rule(
    "SelectsNoNode",
    summary="A DaemonSet is for none of the nodes. It counts only where something needs its pods.",
    remediation="Correct its nodeSelector or its tolerations, if that is not meant.",
    failing="A DaemonSet selects a label that no node has.",
    harmless="It selects one node.",
    idle=True,
)
CONTAINER_CREATING = Rule(
    "ContainerCreating",
    summary="A pod has a node, its containers do not start, and no Event tells why.",
    remediation="",
    failing="A pod has been in ContainerCreating for ten minutes.",
    harmless="It has pulled a large image for two minutes.",
    check="workloads",
    grace=300,
    needs=("Pod",),
)
FAILED_MOUNT = Rule(
    "FailedMount",
    summary="The kubelet cannot mount a volume of a pod.",
    remediation="Provide the volume that the message names.",
    failing="An NFS server has refused the mount for two minutes.",
    harmless="The first attempt failed, and the pod runs now.",
    check="workloads",
    grace=45,
    needs=("Pod", "Event"),
)
FAILED_ATTACH_VOLUME = Rule(
    "FailedAttachVolume",
    summary="A volume of a pod cannot be attached to its node.",
    remediation="Look for a pod that uses the volume on another node, and at the storage driver.",
    failing="For two minutes the volume has been in use on another node.",
    harmless="The first attempt failed, and the pod runs now.",
    check="workloads",
    grace=45,
    needs=("Pod", "Event"),
)
FAILED_CREATE_POD_SAND_BOX = Rule(
    "FailedCreatePodSandBox",
    summary="A node cannot set up the sandbox or the network of a pod.",
    remediation="Mend the network plugin or the runtime of its node.",
    failing="For two minutes the network plugin has had no address for a pod.",
    harmless="The first attempt failed, and the pod runs now.",
    check="workloads",
    grace=45,
    needs=("Pod", "Event"),
    own_reasons=("NetworkNotReady",),
)
NODE_NOT_READY = Rule(
    "NodeNotReady",
    summary="A pod is on a node that is not Ready.",
    remediation="Mend the node.",
    failing="The kubelet of a pod's node has stopped reporting.",
    harmless="The node is Ready again, and so is the pod.",
    check="workloads",
    needs=("Pod", "Node"),
    symptom=True,
)
EVICTED = Rule(
    "Evicted",
    summary="A node has evicted or refused pods of a workload, which lacks them or has lost several within an hour.",
    remediation="Raise the limit that it exceeds, or free the node.",
    failing="Two pods were evicted for their ephemeral storage.",
    harmless="One pod was evicted, and its successor is ready.",
    check="workloads",
    needs=("Pod",),
    own_reasons=(
        "OutOfcpu",
        "OutOfmemory",
        "OutOfpods",
        "UnexpectedAdmissionError",
        "SysctlForbidden",
        "AppArmor",
    ),
)
FAILED_CREATE = Rule(
    "FailedCreate",
    summary="The API refuses the pods of a workload.",
    remediation="Read its status and Events: `kubectl describe`",
    failing="The ServiceAccount of its pods does not exist.",
    harmless="It refused a pod once, and the workload has all its pods now.",
    check="workloads",
)
QUOTA_NEEDS_RESOURCES = Rule(
    "QuotaNeedsResources",
    summary="A quota refuses pods that do not state the resources which it counts.",
    remediation="Give each container these resources.",
    failing="A quota counts `limits.cpu`, and a container has no such limit.",
    harmless="It refused a pod once, and the workload has all its pods now.",
    check="workloads",
    permanent=True,
)
POD_SECURITY_VIOLATION = Rule(
    "PodSecurityViolation",
    summary="The Pod Security level of a namespace refuses the pods of a workload.",
    remediation="Give its pods the securityContext that the message names.",
    failing="A pod may run as root in a namespace with the level `restricted`.",
    harmless="It refused a pod once, and the workload has all its pods now.",
    check="workloads",
    permanent=True,
)
ADMISSION_DENIED = Rule(
    "AdmissionDenied",
    summary="An admission policy or webhook denies the pods of a workload.",
    remediation="Meet the policy that the message names.",
    failing="A webhook denies images with the tag `latest`.",
    harmless="It denied a pod once, and the workload has all its pods now.",
    check="workloads",
    permanent=True,
)
QUOTA_EXCEEDED = Rule(
    "QuotaExceeded",
    summary="A ResourceQuota is used up, and the API refuses an object for it.",
    remediation="Raise the quota, or ask for less.",
    failing="The third pod of a Deployment would exceed `requests.cpu`.",
    harmless="It refused a pod once, and the workload has all its pods now.",
)
WEBHOOK_FAILS = Rule(
    "WebhookFails",
    summary="The API refuses an object because it cannot call a webhook.",
    remediation="Mend the server of the webhook, or its caBundle.",
    failing="The pods of a Deployment are refused, as the webhook's server does not answer.",
    harmless="It refused a pod once, and the workload has all its pods now.",
)
START_RETRIED = Rule(
    "StartRetried",
    summary="A new pod is within its time, but the kubelet has already failed to pull its image or to set it up.",
    remediation="",
    failing="The name of the registry has not resolved in the first 30 seconds of a pod.",
    harmless="The first attempt to mount a volume has failed.",
    check="workloads",
    level="warning",
    needs=("Pod",),
    own_reasons=("ErrImagePull",),
)
OOM_KILLED = Rule(
    "OOMKilled",
    summary="A container was killed for its memory within the last hour, or has not run since.",
    remediation="Raise its memory limit.",
    failing="A container with a limit of 32Mi is killed at each start.",
    harmless="It was killed once yesterday, and has been ready since.",
    check="workloads",
    needs=("Pod",),
    repeats=True,
)
NOT_READY = Rule(
    "NotReady",
    summary="An object is not ready, and gives no reason of its own.",
    remediation="",
    failing="A pod has run for five minutes, and one of its readiness gates is closed.",
    harmless="The pod of a Job runs, and is not ready.",
    check="workloads",
    grace=45,
    symptom=True,
)
LIVENESS_PROBE_FAILED = Rule(
    "LivenessProbeFailed",
    summary="The kubelet keeps killing a container because its liveness probe fails.",
    remediation="Point the probe at what the server answers, or give the server time by a startup probe.",
    failing="A probe on a wrong port has killed a container, and still fails.",
    harmless="The probe killed it once, and has not failed since.",
    check="workloads",
    needs=("Pod",),
    repeats=True,
)
STARTUP_PROBE_FAILED = Rule(
    "StartupProbeFailed",
    summary="A container does not pass its startup probe in the time that the probe allows.",
    remediation="Point the probe at what the server answers, or raise its failureThreshold.",
    failing="The kubelet has killed a container five times for its startup probe.",
    harmless="The probe allows ten minutes, and has failed for three.",
    check="workloads",
    needs=("Pod",),
)
READINESS_PROBE_FAILED = Rule(
    "ReadinessProbeFailed",
    summary="A container runs, and fails its readiness probe.",
    remediation="Point the probe at what the server answers.",
    failing="The probe has failed since the container started five minutes ago.",
    harmless="The container started twenty seconds ago.",
    check="workloads",
    grace=45,
    needs=("Pod",),
    symptom=True,
)
