source: https://github.com/integr8ly/integreatly-operator/pull/1385
summary: A client's secret was changed by accident in Keycloak's console only, and every sign-in to the application fails.
harm: now
shared: the sign-in to Matrix
about: matrix|synapse|client.?secret|(invalid|unauthorized)_client
inject: |
  client=$(realm GET '/clients?clientId=matrix' | jq -r '.[0].id')
  echo '{"secret": "made-up"}' | realm PUT /clients/$client
witness: |
  NAMESPACE=matrix k get secret matrix-oauth-client-secret -o json \
    | jq -j '"grant_type=authorization_code&code=none&client_id=matrix&client_secret=\(.data.client_secret | @base64d | @uri)"' \
    | identity /realms/platform/protocol/openid-connect/token -d @- | grep -Eq '(invalid|unauthorized)_client'
revert: |
  client=$(realm GET '/clients?clientId=matrix' | jq -r '.[0].id')
  NAMESPACE=matrix k get secret matrix-oauth-client-secret -o json | jq -ec '{secret: (.data.client_secret | @base64d)}' | realm PUT /clients/$client
objects: ['*client*matrix*', '*matrix*client*', '*party*matrix']
reason: ['(invalid|unauthorized).client|client credentials|secret.*(differ|match|refus|reject|wrong|stale|invalid)|(differ|refus|reject|wrong|stale|another).*secret']
