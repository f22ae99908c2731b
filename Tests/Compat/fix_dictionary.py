"""Reads the QuickFIX data dictionaries that Castle ships."""

from xml.etree import ElementTree

from castle import ROOT

DICTIONARIES = ROOT / "deploy" / "fix"


class Dictionary:
    """`values` has each tag's allowed values, or an empty set for any. `messages` has each message type's tags."""

    def __init__(self, path):
        self.root = ElementTree.parse(path).getroot()
        fields = self.root.find("fields")
        self.numbers = {field.get("name"): int(field.get("number")) for field in fields}
        self.values = {int(field.get("number")): {value.get("enum") for value in field} for field in fields}
        frame = self.tags(self.root.find("header")) | self.tags(self.root.find("trailer"))
        self.messages = {message.get("msgtype"): frame | self.tags(message) for message in self.root.find("messages")}

    def tags(self, element):
        found = set()
        for member in element:
            if member.tag == "component":
                found |= self.tags(self.root.find(f"components/component[@name='{member.get('name')}']"))
            else:
                found |= {self.numbers[member.get("name")]} | self.tags(member)
        return found

    def problems(self, message):
        """Returns a description of each field that the dictionary does not allow in the message."""
        return [
            f"{tag}={value} in {message}" for tag, value in message.pairs
            if tag not in self.messages[message[35]] or (self.values[tag] and value not in self.values[tag])]
