/* A command or a piece of a file, with a button that copies it. */
import { useState } from "react";

export function Copyable({ text }: { text: string }) {
  const [result, setResult] = useState({ text: "", word: "" });
  const copy = () => navigator.clipboard.writeText(text).then(() => "Copied", () => "Not copied").then((word) => setResult({ text, word }));
  return (
    <div className="copyable">
      <pre>{text}</pre>
      {window.isSecureContext && <button type="button" className="quiet" onClick={() => void copy()}>{result.text === text ? result.word : "Copy"}</button>}
    </div>
  );
}
