// A text area with line numbers, which marks the lines that have errors.
import { Fragment, useEffect, useRef } from "react";
import { Notice } from "../ui/basics";
import { locate } from "./problems";

interface SourceProps {
  /** "" is the configuration itself. */
  file: string;
  text: string;
  errors?: string;
  onChange: (text: string) => void;
}

export function Source({ file, text, errors, onChange }: SourceProps) {
  const area = useRef<HTMLTextAreaElement>(null);
  const gutter = useRef<HTMLDivElement>(null);
  const problems = errors ? locate(errors, text, file) : [];
  const marked = new Set(problems.map(({ line }) => line));
  const lines = text.split("\n");
  useEffect(() => {
    const first = gutter.current!.querySelector<HTMLElement>(".marked");
    if (first) area.current!.scrollTop = first.offsetTop - area.current!.clientHeight / 2;
  }, [errors]);
  const select = (line: number) => {
    const start = lines.slice(0, line - 1).reduce((sum, each) => sum + each.length + 1, 0);
    const field = area.current!;
    field.focus();
    field.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
    field.scrollTop = (field.scrollHeight * line) / lines.length - field.clientHeight / 2;
  };
  return (
    <>
      <div className="numbered">
        <textarea
          ref={area}
          className="code source"
          aria-label={file || "The configuration"}
          spellCheck={false}
          wrap="off"
          value={text}
          onChange={(event) => onChange(event.target.value)}
          onScroll={(event) => (gutter.current!.scrollTop = event.currentTarget.scrollTop)}
        />
        <div ref={gutter} className="code gutter" aria-hidden>
          {lines.map((_, index) => (
            <div key={index} className={marked.has(index + 1) ? "marked" : undefined} />
          ))}
        </div>
      </div>
      <Notice>
        {errors &&
          problems.map(({ message, line }, index) => (
            <Fragment key={index}>
              {line && (
                <>
                  <button className="link" onClick={() => select(line)}>
                    Line {line}
                  </button>{" "}
                </>
              )}
              {`${message}\n`}
            </Fragment>
          ))}
      </Notice>
    </>
  );
}
