import { act, fireEvent, render, screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { Popover } from "./popover";

function open() {
  render(
    <>
      <Popover label="Menu" button="Open" className="">
        <a href="/inside">Inside</a>
      </Popover>
      <a href="/outside">Outside</a>
    </>,
  );
  fireEvent.click(screen.getByText("Open"));
}

test("the focus enters the panel, and Escape returns it to the button", () => {
  open();
  expect(document.activeElement).toBe(screen.getByText("Inside"));
  fireEvent.keyDown(screen.getByText("Inside"), { key: "Escape" });
  expect(screen.queryByRole("dialog")).toBeNull();
  expect(document.activeElement).toBe(screen.getByText("Open"));
});

test("a press or the focus elsewhere closes the panel, and a press inside does not", () => {
  open();
  fireEvent.pointerDown(screen.getByText("Inside"));
  screen.getByRole("dialog", { name: "Menu" });
  fireEvent.pointerDown(screen.getByText("Outside"));
  expect(screen.queryByRole("dialog")).toBeNull();
  fireEvent.click(screen.getByText("Open"));
  act(() => screen.getByText("Outside").focus());
  expect(screen.queryByRole("dialog")).toBeNull();
});
