from clusterspec.check.health.admission.webhooks import WEBHOOK_BLOCKS_ITSELF
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.objects import placed


@failing(WEBHOOK_BLOCKS_ITSELF)
def webhook_for_all_pods(site, **more):
    placed(site, "a")
    site.service()
    webhook = {
        "name": "pods.example.org",
        "clientConfig": {"service": {"namespace": site.name, "name": "web", "port": 80}},
        "rules": [{"operations": ["CREATE"], "apiGroups": [""], "resources": ["pods"]}],
    }
    site.add("ValidatingWebhookConfiguration", "guard", webhooks=[webhook | more])


@harmless(WEBHOOK_BLOCKS_ITSELF)
def webhook_spares_itself(site):
    webhook_for_all_pods(site, namespaceSelector={"matchLabels": {"guarded": "true"}})
