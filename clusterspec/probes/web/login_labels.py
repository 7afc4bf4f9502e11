"""Recognize the labels of controls that select an application's own login instead of SSO."""

import re

_LOGIN = r"(?:sign|log)[ -]?(?:in|on)"
_MEANS = r"(?:local|password|e-?mail|user ?name|credentials|ldap|built-?in|internal)"
LOCAL_LOGIN = re.compile(
    rf"(?:{_LOGIN}|continue|authenticate) (?:with|via|using|through) (?:an? |your )?{_MEANS}\b(?! (?:link|code))"
    rf"|^use (?:an? |your )?{_MEANS}\b|^(?:{_MEANS}|manual|admin\w*|classic)(?: \w+)? {_LOGIN}$"
    rf"|^{_LOGIN} (?:locally|manually)$|^local (?:account|user)$|^show (?:the )?{_LOGIN} form$",
    re.IGNORECASE,
)
