"""An API for booking rooms, behind OAuth 2.0 with a password. Its schemas refuse samples that ignore their rules."""

import os
import secrets
from datetime import date
from typing import Annotated, Literal

from fastapi import APIRouter, Depends, FastAPI, HTTPException
from fastapi.security import OAuth2PasswordBearer, OAuth2PasswordRequestForm
from pydantic import BaseModel, Field


class Session(BaseModel):
    access_token: str
    token_type: Literal["bearer"] = "bearer"


class NewBooking(BaseModel):
    room: str = Field(pattern=r"^[A-D][1-9]\.\d{2}$")
    purpose: str = Field(min_length=10, max_length=60)
    day: date
    seats: int = Field(ge=2, le=12)
    layout: Literal["circle", "rows"]


class Booking(NewBooking):
    id: int


class Extension(BaseModel):
    minutes: int = Field(gt=0, multiple_of=15)


tokens: set[str] = set()
bookings: dict[int, Booking] = {}
viewed: set[int] = set()
extended: set[int] = set()


async def require_session(token: Annotated[str, Depends(OAuth2PasswordBearer("/sessions"))]):
    if token not in tokens:
        raise HTTPException(401, "unknown token")


async def booking_of(booking_id: int) -> Booking:
    if booking_id not in bookings:
        raise HTTPException(404, "unknown booking")
    return bookings[booking_id]


router = APIRouter(prefix="/bookings", tags=["bookings"], dependencies=[Depends(require_session)])


@router.post("", status_code=201)
async def book(wanted: NewBooking) -> Booking:
    booking = Booking(id=len(bookings) + 1, **dict(wanted))
    bookings[booking.id] = booking
    return booking


@router.get("/{booking_id}")
async def view(booking: Annotated[Booking, Depends(booking_of)]) -> Booking:
    viewed.add(booking.id)
    return booking


@router.put("/{booking_id}/extension", status_code=204)
async def extend(booking: Annotated[Booking, Depends(booking_of)], extension: Extension) -> None:
    extended.add(booking.id)


app = FastAPI(title="Bookings")
app.include_router(router)


@app.post("/sessions", tags=["sessions"])
async def log_in(form: Annotated[OAuth2PasswordRequestForm, Depends()]) -> Session:
    if form.username != os.environ["LOGIN"] or form.password != os.environ["PASSWORD"]:
        raise HTTPException(400, "invalid_grant")
    token = secrets.token_urlsafe()
    tokens.add(token)
    return Session(access_token=token)


@app.get("/counts", include_in_schema=False)
async def counts() -> dict[str, int]:
    return {"booked": len(bookings), "viewed": len(viewed), "extended": len(extended)}
