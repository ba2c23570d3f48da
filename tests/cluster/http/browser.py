"""Drives the console in headless Chromium.

usage: browser.py URL SCENARIO [ARGUMENT…]

`picture FILE WIDTH light|dark SECONDS` saves a screenshot after the page has been open so long. The
other scenarios are tests, and need the shell of `kv-cluster env`.
"""

import os
import shutil
import subprocess
import sys
import time

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.support.ui import WebDriverWait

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


def text_of(name):
    return browser.find_element(By.ID, name).text


def await_text(name, wanted, seconds=20):
    WebDriverWait(browser, seconds, 0.1).until(lambda _: wanted in text_of(name),
                                               f"#{name} does not show {wanted!r}")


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

    def charts_a_get(_):
        run("kv-scan", "--count")
        subprocess.run(["kv-get", "missing"], capture_output=True)
        return "gets 0" not in text_of("rates") and "get p50 –" not in text_of("latency")
    WebDriverWait(browser, 20, 0.1).until(charts_a_get)

    set_screen(360, 640, "dark")
    WebDriverWait(browser, 5).until(
        lambda _: browser.execute_script("return document.documentElement.scrollWidth") <= 360)

    run("kv-cluster", "kill", "2")
    await_text("verdict", "member 2 on h2 is ", seconds=5)
    await_text("verdict", "Next step: kv-cluster start 2")
    await_text("ring", "Hatched: 4 replicas")

    run("kv-cluster", "pause", "http")
    await_text("stale", "This page is stale")
    run("kv-cluster", "resume", "http")
    WebDriverWait(browser, 20, 0.1).until(lambda _: text_of("stale") == "")

    run("kv-cluster", "kill", "1")
    run("kv-cluster", "kill", "3")
    await_text("verdict", "Failing no coordinator answered")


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
    await_text("listed", "user:\ufffd")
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


def picture(file, width, theme, seconds):
    set_screen(int(width), 600, theme)
    await_text("verdict", "partitions")
    time.sleep(float(seconds))
    submit("lookup-key", "cart:7")
    await_text("found", "Replicas")
    set_screen(int(width), browser.execute_script("return document.documentElement.scrollHeight"), theme)
    browser.save_screenshot(file)


with start_browser() as browser:
    browser.get(sys.argv[1])
    try:
        globals()[sys.argv[2]](*sys.argv[3:])
    except Exception:
        print(browser.find_element(By.TAG_NAME, "body").text, browser.get_log("browser"), sep="\n")
        raise
