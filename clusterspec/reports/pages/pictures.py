"""Embeds screenshots in the HTML report, within size limits of their own so that logs cannot displace them."""

import base64
from collections.abc import Iterable
from pathlib import Path

from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.record import attachments
from clusterspec.reports.record.model import Attachment

_MAX_BYTES = 2 * 1024 * 1024
"""The limit for the screenshots of failures on one page, and also the limit for those of actions."""
_MEDIA_TYPES = frozenset({"image/png", "image/jpeg", "image/webp"})
_ACTION_NAME = "after the action"


def is_screenshot(attachment: Attachment) -> bool:
    """Return whether an attachment is a stored bitmap."""
    return attachment.media_type in _MEDIA_TYPES and bool(attachment.path)


def shows_action(attachment: Attachment) -> bool:
    """Return whether an attachment is the screenshot that a browser step keeps after its action."""
    return is_screenshot(attachment) and attachment.name.startswith(_ACTION_NAME)


def embed_screenshots(screenshots: Iterable[Attachment], folder: Path) -> dict[str, str]:
    """Return a data URI for each screenshot, by path. Earlier ones take precedence if not all of them fit."""
    uris, remaining_bytes = dict[str, str](), _MAX_BYTES
    for screenshot in screenshots:
        if screenshot.size * 4 // 3 <= remaining_bytes and (
            content := attachments.read_content(folder, screenshot)
        ):
            encoded = base64.b64encode(content).decode("ascii")
            uris[screenshot.path] = f"data:{screenshot.media_type};base64,{encoded}"
            remaining_bytes -= len(encoded)
    return uris


def embed_action_screenshots(results: Iterable[ScenarioResult], folder: Path) -> dict[str, str]:
    """Embed the screenshots of browser actions, beginning with those of red scenarios."""
    steps = (
        step
        for result in sorted(results, key=lambda result: not result.red)
        for step in result.scenario.steps
    )
    return embed_screenshots(
        (attachment for step in steps for attachment in step.attachments if shows_action(attachment)), folder
    )
