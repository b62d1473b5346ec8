// The camera: images for a class, as long as a button is pressed, or one after the other to try.

import { get, say } from "/dash/dom.js";
import { bring } from "/studio/upload.js";

// open shows what the camera sees in a video, and returns what ends that.
export async function open(video) {
  if (!navigator.mediaDevices) throw new Error("This browser does not allow camera access at this address.");
  let stream;
  try {
    stream = await navigator.mediaDevices.getUserMedia({ video: { facingMode: "environment", width: { ideal: 640 }, height: { ideal: 480 } } });
  } catch (error) {
    throw new Error(error.name === "NotAllowedError" ? "The browser does not allow this page to use the camera." : `There is no camera (${error.message}).`);
  }
  video.srcObject = stream;
  await video.play();
  return () => { for (const track of stream.getTracks()) track.stop(); video.srcObject = null; };
}

// take is what a video shows, as a JPEG.
export function take(video) {
  const canvas = document.createElement("canvas");
  canvas.width = video.videoWidth;
  canvas.height = video.videoHeight;
  canvas.getContext("2d").drawImage(video, 0, 0);
  return new Promise((done) => canvas.toBlob(done, "image/jpeg", 0.92));
}

// shoot lets the user take images of a class.
export async function shoot(name, changed) {
  const dialog = get("camera"), button = get("shoot");
  say(get("taken"), "Starting the camera …");
  say(get("camera-title"), name);
  dialog.showModal();
  let end;
  try {
    end = await open(get("view"));
  } catch (error) {
    say(get("taken"), error.message);
    return;
  }
  if (!dialog.open) { end(); return; }
  let taken = 0, pressed = false, failed = "";
  const begun = Date.now().toString(36);
  const tell = () => say(get("taken"), failed || (taken ? `${taken} taken` : "Turn the object and vary the distance: varied images train a better student."));
  tell();
  const press = async () => {
    if (pressed) return;
    for (pressed = true; pressed && dialog.open;) {
      const file = new File([await take(get("view"))], `camera-${begun}-${++taken}.jpg`, { type: "image/jpeg" });
      bring([{ path: file.name, file }], name, true).then(changed, (error) => { failed = error.message; tell(); });
      tell();
      await new Promise((next) => setTimeout(next, 200));
    }
  };
  const release = () => { pressed = false; };
  const key = (event) => {
    if (event.key !== " " && event.key !== "Enter") return;
    event.preventDefault();
    if (event.type === "keydown") press(); else release();
  };
  const on = { pointerdown: press, pointerup: release, pointerleave: release, pointercancel: release, blur: release, keydown: key, keyup: key };
  for (const [event, f] of Object.entries(on)) button.addEventListener(event, f);
  dialog.addEventListener("close", () => {
    release();
    end();
    for (const [event, f] of Object.entries(on)) button.removeEventListener(event, f);
  }, { once: true });
}

get("close-camera").addEventListener("click", () => get("camera").close());
