"""Drives the console in headless Chromium.

usage: browser.py URL SCENARIO [ARGUMENT…]

Every scenario needs the shell of `kv-cluster env`. `picture FILE WIDTH light|dark SECONDS` fills a new
cluster, puts it under load for so long, and saves a screenshot of the page down to the keyspaces. The other
scenarios are tests. These commands renew the README's picture:

    kv-cluster up 4 --http 7080 && eval "$(kv-cluster env)"
    /usr/bin/python3 tests/cluster/http/browser.py http://127.0.0.1:7080/ \\
        picture docs/console.png 1240 light 120
    kv-cluster down --purge
"""

import base64
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.ui import Select, WebDriverWait

MARKUP = "<script>document.title='run'</script><img src=x onerror=\"document.title='run'\">"


def start_browser():
    options = webdriver.ChromeOptions()
    options.binary_location = shutil.which("chromium")
    for flag in ["headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking",
                 "disable-component-update", "disable-sync", "disable-dev-shm-usage",
                 "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]:
        options.add_argument("--" + flag)
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")
    return webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)


def run(*command):
    subprocess.run(command, check=True)


@contextlib.contextmanager
def running(*command):
    with subprocess.Popen(command) as process:
        try:
            yield
        finally:
            process.kill()


def store(records, *options):
    lines = [json.dumps({"key_b64": base64.b64encode(key).decode(),
                         "value_b64": base64.b64encode(value).decode()}) for key, value in records.items()]
    subprocess.run(["kv-put", "--jsonl", *options], input="\n".join(lines) + "\n", text=True, check=True)


def find(selector):
    return browser.find_elements(By.CSS_SELECTOR, selector)


def text_of(name):
    return browser.find_element(By.ID, name).text


def await_true(condition, fault, seconds=20):
    wait = WebDriverWait(browser, seconds, 0.1, [StaleElementReferenceException])
    return wait.until(lambda _: condition(), fault)


def await_text(name, wanted, seconds=20):
    await_true(lambda: wanted in text_of(name), f"#{name} does not show {wanted!r}", seconds)


def await_title(wanted):
    await_true(lambda: browser.title == wanted, f"the title is not {wanted!r}")


def legend_of(chart):
    """Returns the number of each series that has one."""
    pairs = re.findall(r"([a-z]+(?: p\d\d)?) ([\d.]+)", " ".join(text_of(chart).split()))
    return {name: float(number) for name, number in pairs}


def keyspace_selector():
    return Select(browser.find_element(By.ID, "lookup-keyspace"))


def choose_keyspace(name):
    await_text("lookup-keyspace", name)
    keyspace_selector().select_by_value(name)


def list_keys():
    browser.find_element(By.ID, "list").click()
    return await_true(lambda: find("#listed li button"), "no keys are listed")


def look_up(key):
    """Returns the lines between the heading and the replicas."""
    submit("lookup-key", key)
    await_text("found", "Replicas")
    return text_of("found").split("\nReplicas")[0].split("\n")[1:]


def edit_status(statements):
    """Makes the page run these statements on each `status` that it receives from now on."""
    browser.execute_script("""
        window.realFetch = window.realFetch || window.fetch;
        window.fetch = async (path, options) => {
          const response = await window.realFetch(path, options);
          if (path !== 'console/status' || !response.ok) return response;
          const status = await response.json();
          %s;
          return new Response(JSON.stringify(status));
        };""" % statements)


def await_no_sideways_scrolling(width):
    await_true(lambda: browser.execute_script("return document.documentElement.scrollWidth") <= width,
               "the page is wider than the screen")


def submit(name, text):
    field = browser.find_element(By.ID, name)
    field.clear()
    field.send_keys(text + "\n")


def set_screen(width, height, theme):
    browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                            {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
    browser.execute_cdp_cmd("Emulation.setEmulatedMedia",
                            {"features": [{"name": "prefers-color-scheme", "value": theme}]})


def shows_a_cluster():
    run("kv-put", MARKUP, MARKUP + "!")
    await_text("verdict", "Healthy reads and writes succeed in all 4 partitions")
    await_text("keyspaces", f"default ap 3/2/2 1 {2 * len(MARKUP) + 1} B")
    assert text_of("members").count("✓ up") == 3
    submit("lookup-key", MARKUP)
    await_text("found", MARKUP + "!")
    assert "key " + MARKUP[:20] in text_of("found") and "slot-2" in text_of("found"), text_of("found")
    await_text("hot-keys", "get default " + MARKUP[:20])
    assert "Refused/s" in text_of("clients")
    assert not browser.find_elements(By.CSS_SELECTOR, "main script, main img")
    assert browser.title == "kv: healthy"
    run("kv-put", "--sibling", MARKUP, "second")
    submit("lookup-key", MARKUP)
    await_text("found", "The key has 2 siblings.")
    problems = [entry for entry in browser.get_log("browser") if entry["level"] == "SEVERE"]
    assert not problems, problems

    set_screen(360, 640, "dark")
    await_no_sideways_scrolling(360)

    run("kv-cluster", "kill", "2")
    await_text("verdict", "member 2", seconds=5)
    await_text("members", "✕ down")
    await_text("verdict", "Next step: kv-cluster start 2")
    await_text("ring", "Hatched: 4 replicas")

    run("kv-cluster", "pause", "http")
    await_text("stale", "This page is stale")
    run("kv-cluster", "resume", "http")
    await_true(lambda: text_of("stale") == "", "the page stays stale")

    run("kv-cluster", "kill", "1")
    run("kv-cluster", "kill", "3")
    await_text("verdict", "Failing no coordinator answered")
    await_title("kv: failing")


def works_behind_a_proxy(version):
    await_text("members", version)
    titles = [each.text for each in browser.find_elements(By.CSS_SELECTOR, "#members th")]
    free = browser.find_elements(By.CSS_SELECTOR, "#members td")[titles.index("Free")]
    assert free.text.endswith("iB"), free.text
    browser.find_element(By.ID, "list").click()
    await_text("listed", "other")
    browser.find_element(By.ID, "lookup-key").send_keys("user:")
    browser.find_element(By.ID, "list").click()
    await_text("listed", "user:100")
    browser.find_element(By.CSS_SELECTOR, "#listed > button").click()
    await_text("listed", r"user:\xff")
    browser.find_element(By.CSS_SELECTOR, "#listed li button").click()
    await_text("found", "binary key")
    run("kv-cluster", "kill", "http")
    await_text("stale", "A proxy in front of the gateway answers with status 502.")
    assert "Failing" not in text_of("verdict")


def asks_for_the_token(token):
    await_text("sign-in", "This gateway needs its token")
    submit("token", "wrong")
    await_text("sign-in", "That token is wrong.")
    assert text_of("cluster") == ""
    submit("token", token)
    await_text("verdict", "Healthy")
    assert text_of("sign-in") == ""


def claims_nothing_without_the_token(token):
    await_text("sign-in", "This gateway needs its token")
    submit("token", token)
    await_title("kv: healthy")
    with open("token", "w") as file:
        file.write("second\n")
    run("kv-cluster", "restart", "http")
    await_text("sign-in", "That token is wrong.")
    await_title("kv: sign in")
    assert text_of("identity") == text_of("verdict") == ""


def blames_no_token_for_a_gateway_that_is_down(token):
    await_text("sign-in", "This gateway needs its token")
    for stop, why, start in [("stop", "does not answer", "start"), ("pause", "is slow to answer", "resume")]:
        submit("token", "wrong")
        await_text("sign-in", "That token is wrong.")
        run("kv-cluster", stop, "http")
        submit("token", token)
        await_text("stale", "The gateway " + why)
        assert "wrong" not in text_of("sign-in")
        run("kv-cluster", start, "http")
        await_text("verdict", "Healthy")
        browser.execute_script("sessionStorage.clear()")
        await_text("sign-in", "This gateway needs its token")


def shows_binary_values_in_hexadecimal():
    binary = [b"\0\0\0*", bytes(16), b"\xff\xfe", b"a\x1b[0m", b"a\x7f", b"a\rb", "a\x85".encode(), b"\n",
              b"  ", "\u200b".encode()]
    texts = {b"lines": "größe\r\n\t1\n".encode(), b"empty": b"", b"long": ("a" + "é" * 3000).encode()}
    store({**{b"%d" % i: value for i, value in enumerate(binary)}, **texts})
    choose_keyspace(os.environ["KV_KEYSPACE"])
    for i, value in enumerate(binary):
        shown = look_up(str(i))
        assert shown[0] == value.hex(" ") and shown[1].endswith(", in hexadecimal"), (value, shown)
    shown = look_up("lines")
    assert (shown[0], shown[-1]) == ("größe", "12 bytes"), shown
    assert look_up("empty") == ["The value is empty."]
    assert look_up("long") == ["a" + "é" * 2047, "6,001 bytes; the first 4,096 bytes are shown"]


def tells_keys_apart():
    keys = {b"a b": "a b", b"a  b": r"a\x20\x20b", b"a b ": r"a b\x20", b" a b": r"\x20a b",
            b"a\tb": r"a\x09b", b"a\nb": r"a\x0ab", b"a\xfe": r"a\xfe", b"a\xff": r"a\xff",
            rb"a\xff": r"a\\xff", "a\xa0b".encode(): r"a\xc2\xa0b", "a\u202eb".encode(): r"a\xe2\x80\xaeb",
            "\ufeffa".encode(): r"\xef\xbb\xbfa", "\xe9".encode(): "\xe9", "e\u0301".encode(): r"e\xcc\x81"}
    store({key: key.hex().encode() for key in keys})
    choose_keyspace(os.environ["KV_KEYSPACE"])
    rows = [row.text for row in list_keys()]
    assert rows == [keys[key] for key in sorted(keys)], rows
    for key, row in keys.items():
        assert look_up(row)[0] == key.hex(), row
        assert f"Value of {row} in" in text_of("found")
        assert f"Replicas\nkey {row}\n" in text_of("found")
    assert look_up(r"a\xe2\x80\xaec") == [r"a\xe2\x80\xaec: no such key"]

    def is_hot():
        run("kv-get", "a b ")
        return r"a b\x20" in text_of("hot-keys")
    await_true(is_hot, "the table of hot keys hides a trailing space")


def charts_every_kind_of_request(cp):
    bench = ["kv-bench", "--keyspace", cp, "--records", "20", "--value-bytes", "10", "--workload"]
    run(*bench, "load")
    for kind, workload in [("transaction", "transfer"), ("get", "get"), ("put", "put"), ("scan", "e")]:
        with running(*bench, workload, "--rate", "20", "--seconds", "600"):
            await_true(lambda: legend_of("rates").get(kind + "s") and legend_of("latency").get(kind + " p99"),
                       f"the charts show no {kind}s")


def shows_refused_writes(ap, cp):
    def is_rejected(keyspace):
        put = subprocess.run(["kv-put", "--keyspace", keyspace, os.urandom(8).hex(), 2000 * "v"])
        rates = legend_of("rates")
        return put.returncode == 7 and rates.get("rejected") and rates["puts"] == 0

    run("kv-keyspace", "alter", ap, "--read-only")
    await_true(lambda: is_rejected(ap), "puts into a read-only keyspace are not shown as rejected")
    assert re.search(ap + r" ap .*\sread-only", text_of("keyspaces"))
    run("kv-keyspace", "alter", cp, "--bytes-max", "4KiB")
    await_text("keyspaces", "0 % of 4 KiB")
    await_true(lambda: legend_of("rates").get("rejected") == 0, "an idle cluster rejects requests")
    await_true(lambda: is_rejected(cp), "puts into a full keyspace are not shown as rejected")
    await_text("keyspaces", "full at 4 KiB")


def keeps_the_chosen_keyspace(earlier, chosen):
    choose_keyspace(chosen)
    run("kv-keyspace", "drop", "--yes", earlier)
    await_true(lambda: earlier not in text_of("lookup-keyspace").split(), "a dropped keyspace is on offer")
    assert keyspace_selector().first_selected_option.text == chosen
    run("kv-keyspace", "drop", "--yes", chosen)
    await_true(lambda: keyspace_selector().first_selected_option.text == chosen + " (dropped)",
               "the selector has left the dropped keyspace")


def names_the_keyspace_of_a_result(first, second):
    for keyspace in first, second:
        run("kv-put", "--keyspace", keyspace, "k", "value of " + keyspace)
    choose_keyspace(first)
    row, = list_keys()
    choose_keyspace(second)
    row.click()
    await_text("found", f"Value of k in {first}\nvalue of {first}\n")
    assert text_of("listed") == f"Keys in {first}\nk"


def leaves_gaps_in_the_charts():
    def line():
        """Returns the path's commands: M begins a stroke, and L continues one."""
        return "".join(re.findall("[ML]", find("#rates .chart .get")[0].get_attribute("d")))

    await_text("rates", "gets")
    await_true(lambda: line().endswith("L"), "the chart has no line")
    for stop, start in [("stop", "start"), ("pause", "resume")]:
        run("kv-cluster", stop, "http")
        await_text("stale", "This page is stale")
        before = line()
        run("kv-bench", "--workload", "load", "--records", "200", "--value-bytes", "10")
        run("kv-cluster", start, "http")
        await_true(lambda: line()[len(before):].endswith("LL"), "the line does not go on")
        assert "M" in line()[len(before):], f"the line crosses the time of a {stop}"


def rounds_rates():
    edit_status("""status.clients = [{client: 'app', load: 1 / 3, requests_per_second: 0.1 + 0.2,
        bytes_in_per_second: 15.799999999999999, bytes_out_per_second: 1022.6, delayed_per_second: 1234.5678,
        refused_per_second: 2 / 3}]""")
    await_text("clients", "app 33 % 0.3 15.8 B 1,023 B 1.23k 0.667")


def fits_a_narrow_screen():
    keyspace, key = os.environ["KV_KEYSPACE"].ljust(64, "w"), 70 * "k"
    run("kv-keyspace", "create", keyspace)
    run("kv-put", "--keyspace", keyspace, key, 200 * "v")
    set_screen(390, 800, "light")
    choose_keyspace(keyspace)
    look_up(key)
    list_keys()
    await_no_sideways_scrolling(390)


def marks_estimates():
    store({b"%03d" % i: b"v" for i in range(400)})
    exact = "default ap 3/2/2 400 1.56 KiB"
    await_text("keyspaces", exact)
    run("kv-cluster", "stop", "2")
    await_true(lambda: re.search(r"default ap 3/2/2 ≈ \d+ ≈ ", text_of("keyspaces")), "no estimate is marked")
    run("kv-cluster", "start", "2")
    await_text("keyspaces", exact)


def keeps_the_focus():
    def press_enter():
        browser.switch_to.active_element.send_keys(Keys.ENTER)

    await_text("ring", "partitions")
    browser.execute_script("document.querySelector('#ring button').focus()")
    button = browser.switch_to.active_element
    for is_pressed in "true", "false":
        press_enter()
        assert browser.switch_to.active_element == button, "the ring's button has lost the focus"
        assert button.get_attribute("aria-pressed") == is_pressed
    # Another ring appears above the buttons, and another button before this one.
    edit_status("""status.placements.push({...status.placements[0], placement: 99});
        status.members.unshift({...status.members[0], member: 99})""")
    await_text("ring", "99")
    assert browser.switch_to.active_element == button and button.text == "1"

    store({b"%03d" % i: b"v" for i in range(101)})
    choose_keyspace(os.environ["KV_KEYSPACE"])
    list_keys()
    find("#listed > button")[0].send_keys(Keys.ENTER)
    await_true(lambda: len(find("#listed li")) == 1, "the next page does not come")
    assert browser.switch_to.active_element.get_attribute("id") == "listed"


def shows_findings():
    edit_status("""status.findings = [
        {code: 'member-down', severity: 'degraded', members: [2], dc: '', evidence: 'member 2 is silent',
         cure: 'kv-cluster start 2'},
        {code: 'upgrade', severity: 'notice', members: [], dc: 'dc1', evidence: '<b>two</b>', cure: ''}]""")
    await_text("verdict", "▲ degraded member-down: member 2 is silent\nCure: kv-cluster start 2\n"
                          "● notice upgrade: <b>two</b>")
    assert text_of("verdict").count("Cure") == 1


def hides_keys_from_a_monitor():
    parts = ["Look up a key", "List keys", "Hottest keys", "Keyspace Key Answer", "secret"]
    slow = """status.slow_requests = [{client: 'app', kind: 'get', keyspace: 'default', key: 'secret',
        answer: 'ok', waited_for: 'replicas', took_us: 2e5, age_us: 1e6}];"""
    edit_status(slow)
    await_true(lambda: all(part in text_of("cluster") for part in parts), "a reader sees no keys")
    edit_status(slow + "status.reads_keys = false; delete status.hot_keys")
    await_text("slow-requests", "app get default ok replicas 200 ms")
    assert not [part for part in parts if part in text_of("cluster")]
    assert text_of("stale") == ""


def shows_changing_quorums():
    for fields, cell, n in [
            ("n: 4, r: 3, w: 3, now: {n: 3, r: 2, w: 2}", "N 3 → 4 R 2 → 3 W 2 → 3", "3 → 4"),
            ("n: 2, r: 2, w: 2, now: {n: 3, r: 2, w: 2}", "N 3 → 2 R 2 W 2", "3 → 2"),
            ("n: 3, r: 1, w: 3, now: {n: 3, r: 2, w: 3}", "N 3 R 2 → 1 W 3", "3"),
            ("n: 3, r: 2, w: 2, now: {n: 3, r: 2, w: 2, r_quorum: 'each-quorum'}",
             "N 3 R each-quorum → 2 W 2", "3"),
            ("n: 4, r: 3, w: 3, r_quorum: 'local-quorum', w_quorum: 'each-quorum', "
             "now: {n: 3, r: 2, w: 2, r_quorum: 'local-quorum'}",
             "N 3 → 4 R local-quorum W each-quorum", "3 → 4"),
            ("n: 3, r: 2, w: 2, now: {n: 3, r: 2, w: 2}", "3/2/2", "3")]:
        edit_status("status.keyspaces = [{...status.keyspaces[0], %s}]" % fields)
        await_true(lambda: find("#keyspaces td") and find("#keyspaces td")[2].text.split() == cell.split(),
                   f"the table does not show {cell!r}")
        assert f"N = {n}" in text_of("ring").split("\n"), text_of("ring")


def shows_the_exact_ttl():
    for ttl, shown in [("150m", "150 min"), ("150s", "150 s"), ("1500ms", "1,500 ms"), ("36h", "36 h"),
                       ("30d", "30 d"), ("31536000001ms", "31,536,000,001 ms")]:
        run("kv-keyspace", "alter", os.environ["KV_KEYSPACE"], "--ttl", ttl)
        await_text("keyspaces", "ttl " + shown)


def shows_every_cure():
    run("kv-cluster", "kill", "1", "kv-node")
    await_true(lambda: re.search(r'✕ failing outage: reads .*fail in .*\nCure: recipe "Requests fail"',
                                 text_of("verdict")), "the outage is not shown with its cure")
    edit_status("""status.findings.push({code: 'replicas-missing', severity: 'degraded', trouble: false,
        members: [], dc: '', evidence: 'a replica is missing', cure: 'add a member'})""")
    await_text("verdict", "▲ degraded replicas-missing: a replica is missing\nCure: add a member")


def tells_values_apart():
    prose = "Größe  日本語\nمرحبا हिन्दी 한국어 {\"a\": \"\\n\"}"
    marks = {"a b": [], "a b ": ["·"], "a b  ": ["·", "·"], "a b\n": ["↵"], "a b\n\n": ["↵", "↵"],
             "a b↵": [], "a b\r\n": ["CR", "↵"], "a\nb": ["↵"], "a \nb": ["·", "↵"], "a\tb": ["→"],
             "a       b": [], "a\xa0b": ["U+00A0"], "a \u200bb": ["U+200B"], "\ufeffa b": ["U+FEFF"],
             "\u202eb a": ["U+202E"], "a b\ufe0f": ["U+FE0F"], "a b\U000e0041": ["U+E0041"], "\xe9": [],
             "e\u0301": ["U+0065 U+0301"], "\u1100\u1161": ["U+1100 U+1161"], prose: ["↵"]}
    store({b"%d" % i: value.encode() for i, value in enumerate(marks)})
    choose_keyspace(os.environ["KV_KEYSPACE"])
    pictures = {}
    for i, (value, labels) in enumerate(marks.items()):
        look_up(str(i))
        view, = find("#found .value")
        twin = pictures.setdefault(view.screenshot_as_png, value)
        assert twin == value, f"{value!r} looks like {twin!r}"
        assert [mark.get_attribute("data-label") for mark in find("#found .mark")] == labels, value
        copied = browser.execute_script(
            "getSelection().selectAllChildren(arguments[0]); return getSelection().toString()", view)
        assert copied.rstrip("\n") == value.rstrip("\n"), (value, copied)


def fits_a_long_keyspace_name():
    name = 64 * "w"
    run("kv-keyspace", "create", name, "--strict", "--lww", "--ttl", "90m", "--bytes-max", "10GiB")
    edit_status("""for (const each of status.keyspaces)
        Object.assign(each, {n: 4, now: {n: 3, r: 1, w: 1}, keys: 12345678, bytes: 5e9})""")
    await_text("keyspaces", "12,345,678")
    table = browser.find_element(By.ID, "keyspaces")
    for width in 1240, 900, 600, 390, 320:
        set_screen(width, 800, "light")
        await_no_sideways_scrolling(width)
        await_true(lambda: table.get_property("scrollWidth") <= table.get_property("clientWidth"),
                   f"the table scrolls sideways on a screen of {width} pixels")
        assert all(part in table.text for part in [name, "3 → 4", "4.66 GiB", "ttl 90 min"]), table.text


def scrolls_to_the_value():
    store({b"000": b"short", b"001": 100 * b"line\n", **{b"%03d" % i: b"v" for i in range(2, 50)}})
    set_screen(390, 600, "light")
    choose_keyspace(os.environ["KV_KEYSPACE"])
    for row in list_keys()[:2]:
        browser.execute_script("arguments[0].scrollIntoView({block: 'end'})", row)
        row.click()
        await_true(lambda: f"Value of {row.text}" in text_of("found") and find("#found .value"), "no value")
        await_true(lambda: browser.execute_script("""return ['#found h3', '#found .value']
            .map((selector) => document.querySelector(selector).getBoundingClientRect())
            .every(({top, bottom}) => top >= 0 && bottom <= innerHeight)"""), "the value is out of view")


def picture(file, width, theme, seconds):
    bench = ["kv-bench", "--value-bytes", "200", "--clients", "4", "--workload"]
    accounts = ["--keyspace", "accounts", "--records", "500"]
    run("kv-keyspace", "create", "accounts", "--kind", "cp", "--bytes-max", "1MiB")
    run("kv-put", "cart:7", '{"bread":2,"milk":1}')
    run(*bench, "load")
    run(*bench, "load", *accounts)
    run("kv-wait", "--settled")
    set_screen(int(width), 600, theme)
    browser.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
    browser.refresh()
    with running(*bench, "transfer", *accounts, "--rate", "5", "--seconds", "3600"), \
            running(*bench, "b", "--rate", "100", "--seconds", "3600"):
        # The load outlasts this run, so that the picture's last point is not idle.
        run(*bench, "c", "--rate", "10", "--seconds", seconds)
        look_up("cart:7")
        await_text("verdict", "Healthy", seconds=120)
        card = browser.find_element(By.ID, "keyspaces-card").rect
        set_screen(int(width), int(card["y"] + card["height"]) + 10, theme)
        browser.execute_script("scrollTo(0, 0)")
        browser.save_screenshot(file)


with start_browser() as browser:
    browser.get(sys.argv[1])
    try:
        globals()[sys.argv[2]](*sys.argv[3:])
    except Exception:
        print(browser.find_element(By.TAG_NAME, "body").text, browser.get_log("browser"), sep="\n")
        raise
