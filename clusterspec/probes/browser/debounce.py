"""Wait for the delayed validation that some login forms start when a field changes.

If the form is submitted first, the validation's response can arrive later and replace the new session cookie.
"""

lazy from playwright.sync_api import ElementHandle

from clusterspec.probes.browser.errors import BrowserError

# Returns a function that ends the observation and waits for the timers that typing has started. Shorter timers only
# schedule rendering, and longer ones measure inactivity.
_WATCH_TIMERS_SCRIPT = """() => {
    const setTimer = window.setTimeout;
    let longest = 0;
    window.setTimeout = (handler, delay, ...rest) => {
        const isTyping = /^(input|key)/.test(window.event?.type);
        if (isTyping && delay >= 100 && delay <= 2000) longest = Math.max(longest, delay);
        return setTimer(handler, delay, ...rest);
    };
    return () => {
        window.setTimeout = setTimer;
        return longest > 0 && new Promise(resolve => setTimer(resolve, longest, true));
    };
}"""


def fill_and_wait(field: ElementHandle, text: str, timeout_milliseconds: float) -> bool:
    """Fill in a field, wait for the timers that this starts, and return whether there were any."""
    finish = field.evaluate_handle(_WATCH_TIMERS_SCRIPT)
    field.fill(text, timeout=timeout_milliseconds)
    try:
        # Some forms enable their submit button only after a key press.
        field.press("End", timeout=timeout_milliseconds)
    except BrowserError:
        # On a slow machine, the validation may already have replaced the field.
        if finish.evaluate("finish => finish()"):
            return True
        raise
    return bool(finish.evaluate("finish => finish()"))
