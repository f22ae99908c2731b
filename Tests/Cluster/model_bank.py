"""model_bank: a bank that keeps one account, writes its statements and executes payout files.

It shares no code with the product. Amounts are in cents.
Not here: what has to hold (test_statements, test_bank_month).
"""

import csv
import dataclasses
import datetime
import io
import time
from decimal import Decimal
from xml.etree import ElementTree
from xml.sax.saxutils import escape

OWN = "DE89370400440532013000"


def iban(number):
    """A valid German IBAN."""
    account = f"50010517{number:010}"
    return f"DE{98 - int(account + '131400') % 97:02}{account}"


def euros(cents):
    return f"{Decimal(cents) / 100:.2f}"


def cents(text):
    return int(Decimal(text) * 100)


@dataclasses.dataclass
class Line:
    day: datetime.date
    amount: int
    id: str
    text: str = ""
    name: str = ""
    iban: str = ""
    end_to_end: str = ""
    # A bank transaction code: RRTN for a return or a recall, and CHRG for a charge.
    code: str = "OTHR"
    batch: str = ""


class ModelBank:
    def __init__(self, opening=0, clock=time):
        self.opening, self.clock, self.lines, self.messages = opening, clock, [], set()

    def now(self):
        return datetime.datetime.fromtimestamp(self.clock.time(), datetime.UTC)

    def today(self):
        return self.now().date()

    def add(self, amount, text="", days_ago=0, **fields):
        day = self.today() - datetime.timedelta(days_ago)
        line = Line(day, amount, **{"id": f"TX{len(self.lines) + 1:07}", "text": text} | fields)
        self.lines.append(line)
        return line

    def balance(self, before=datetime.date.max):
        return self.opening + sum(line.amount for line in self.lines if line.day < before)

    def execute(self, document, as_total=False):
        """Pays a pain.001 file once, and returns its transfers as (name, IBAN, amount, end-to-end id)."""
        root = ElementTree.fromstring(document)
        message = root.findtext(".//{*}MsgId")
        if message in self.messages:
            return []
        self.messages.add(message)
        assert root.findtext(".//{*}DbtrAcct//{*}IBAN") == OWN
        transfers = [
            (one.findtext(".//{*}Nm"), one.findtext(".//{*}IBAN"), cents(one.findtext(".//{*}InstdAmt")),
             one.findtext(".//{*}EndToEndId")) for one in root.iterfind(".//{*}CdtTrfTxInf")]
        total = sum(amount for _, _, amount, _ in transfers)
        assert total == cents(root.findtext(".//{*}CtrlSum"))
        if as_total:
            self.add(-total, f"Batch {message}", batch=message)
            return transfers
        for name, account, amount, reference in transfers:
            self.add(-amount, reference, name=name, iban=account, end_to_end=reference)
        return transfers

    def period(self, first):
        first = first or min([line.day for line in self.lines] + [self.today()])
        return first, [line for line in self.lines if line.day >= first]

    def camt(self, first=None, version=8):
        first, lines = self.period(first)

        def amount(value):
            return f'<Amt Ccy="EUR">{euros(abs(value))}</Amt><CdtDbtInd>{"DBIT" if value < 0 else "CRDT"}</CdtDbtInd>'

        def balance(code, value, day):
            return f"<Bal><Tp><CdOrPrtry><Cd>{code}</Cd></CdOrPrtry></Tp>{amount(value)}<Dt><Dt>{day}</Dt></Dt></Bal>"

        def entry(line):
            role, name = "Dbtr" if line.amount > 0 else "Cdtr", f"<Nm>{escape(line.name)}</Nm>"
            party = f"<{role}>{name if version < 7 else f'<Pty>{name}</Pty>'}</{role}>"
            account = f"<{role}Acct><Id><IBAN>{line.iban}</IBAN></Id></{role}Acct>"
            details = f"<Btch><PmtInfId>{line.batch}</PmtInfId><NbOfTxs>2</NbOfTxs></Btch>" if line.batch else (
                f"<TxDtls><Refs><EndToEndId>{line.end_to_end or 'NOTPROVIDED'}</EndToEndId></Refs>"
                f"<RltdPties>{party + account if line.iban else ''}</RltdPties>"
                f"<RmtInf><Ustrd>{escape(line.text)}</Ustrd></RmtInf></TxDtls>")
            return (
                f"<Ntry>{amount(line.amount)}<Sts>{'BOOK' if version < 7 else '<Cd>BOOK</Cd>'}</Sts>"
                f"<BookgDt><Dt>{line.day}</Dt></BookgDt><ValDt><Dt>{line.day}</Dt></ValDt>"
                f"<AcctSvcrRef>{line.id}</AcctSvcrRef><BkTxCd><Domn><Cd>PMNT</Cd><Fmly><Cd>RCDT</Cd>"
                f"<SubFmlyCd>{line.code}</SubFmlyCd></Fmly></Domn></BkTxCd><NtryDtls>{details}</NtryDtls></Ntry>\n")

        return (
            f'<?xml version="1.0" encoding="UTF-8"?>\n'
            f'<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.{version:02}"><BkToCstmrStmt>'
            f"<GrpHdr><MsgId>1</MsgId><CreDtTm>{self.now().isoformat()}</CreDtTm></GrpHdr><Stmt><Id>1</Id>"
            f"<Acct><Id><IBAN>{OWN}</IBAN></Id><Ccy>EUR</Ccy></Acct>\n{balance('OPBD', self.balance(first), first)}\n"
            f"{balance('CLBD', self.balance(), self.today())}\n{''.join(map(entry, lines))}"
            "</Stmt></BkToCstmrStmt></Document>\n").encode()

    def csv(self, first=None, german=False):
        """The German form has a title, semicolons, decimal commas, two amount columns and the newest line first."""
        first, lines = self.period(first)
        balance, rows = self.balance(first), []

        def comma(value):
            return f"{Decimal(value) / 100:,.2f}".translate(str.maketrans(",.", ".,"))

        for line in lines:
            balance += line.amount
            amounts = ["", comma(line.amount)] if line.amount > 0 else [comma(-line.amount), ""]
            start = [f"{line.day:%d.%m.%Y}", *amounts, comma(balance)] if german else [
                line.day, euros(line.amount), euros(balance)]
            rows.append([*start, line.name, line.iban, line.text, line.id])
        if german:
            headings = ["Buchungstag", "Soll", "Haben", "Saldo", "Name", "IBAN", "Verwendungszweck", "ID"]
            rows = [["Umsätze", OWN], [], headings, *reversed(rows)]
        else:
            rows.insert(0, ["Date", "Amount", "Balance", "Name", "IBAN", "Reference", "Transaction ID"])
        text = io.StringIO()
        csv.writer(text, delimiter=";" if german else ",").writerows(rows)
        return text.getvalue().encode("utf-8-sig" if german else "utf-8")
