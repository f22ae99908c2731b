<?xml version="1.0" encoding="UTF-8"?>
<!-- The QuickFIX data dictionary of Castle's market data sessions. -->
<!-- IDs have the type STRING, because they can exceed the 32 bits of an INT in QuickFIX. -->
<fix type="FIX" major="4" minor="4" servicepack="0">
  <header>
    <field name="BeginString" required="Y"/>
    <field name="BodyLength" required="Y"/>
    <field name="MsgType" required="Y"/>
    <field name="SenderCompID" required="Y"/>
    <field name="TargetCompID" required="Y"/>
    <field name="MsgSeqNum" required="Y"/>
    <field name="SendingTime" required="Y"/>
    <field name="RecvWindow" required="N"/>
    <field name="SenderSubID" required="N"/>
    <field name="TargetSubID" required="N"/>
    <field name="LastMsgSeqNumProcessed" required="N"/>
  </header>
  <trailer>
    <field name="CheckSum" required="Y"/>
  </trailer>
  <messages>
    <!-- Session -->
    <message name="Logon" msgtype="A" msgcat="admin">
      <field name="EncryptMethod" required="Y"/>
      <field name="HeartBtInt" required="Y"/>
      <field name="ResetSeqNumFlag" required="N"/>
      <field name="Username" required="N"/>
      <field name="RawDataLength" required="N"/>
      <field name="RawData" required="N"/>
      <field name="MessageHandling" required="N"/>
      <field name="UUID" required="N"/>
    </message>
    <message name="Logout" msgtype="5" msgcat="admin">
      <field name="Text" required="N"/>
    </message>
    <message name="Heartbeat" msgtype="0" msgcat="admin">
      <field name="TestReqID" required="N"/>
    </message>
    <message name="TestRequest" msgtype="1" msgcat="admin">
      <field name="TestReqID" required="Y"/>
    </message>
    <message name="Reject" msgtype="3" msgcat="admin">
      <field name="RefSeqNum" required="N"/>
      <field name="RefMsgType" required="N"/>
      <field name="RefTagID" required="N"/>
      <field name="SessionRejectReason" required="N"/>
      <field name="ErrorCode" required="N"/>
      <field name="Text" required="N"/>
    </message>
    <message name="News" msgtype="B" msgcat="app">
      <field name="Headline" required="Y"/>
    </message>
    <message name="LimitQuery" msgtype="XLQ" msgcat="app">
      <field name="ReqID" required="Y"/>
    </message>
    <message name="LimitResponse" msgtype="XLR" msgcat="app">
      <field name="ReqID" required="Y"/>
      <group name="NoLimitIndicators" required="Y">
        <field name="LimitType" required="Y"/>
        <field name="LimitCount" required="Y"/>
        <field name="LimitMax" required="Y"/>
        <field name="LimitResetInterval" required="N"/>
        <field name="LimitResetIntervalResolution" required="N"/>
      </group>
    </message>
    <!-- Instruments -->
    <message name="InstrumentListRequest" msgtype="x" msgcat="app">
      <field name="InstrumentReqID" required="Y"/>
      <field name="InstrumentListRequestType" required="Y"/>
      <field name="Symbol" required="N"/>
    </message>
    <message name="InstrumentList" msgtype="y" msgcat="app">
      <field name="InstrumentReqID" required="Y"/>
      <group name="NoRelatedSym" required="Y">
        <field name="Symbol" required="Y"/>
        <field name="Currency" required="Y"/>
        <field name="MinTradeVol" required="Y"/>
        <field name="MaxTradeVol" required="N"/>
        <field name="MinQtyIncrement" required="Y"/>
        <field name="MarketMinTradeVol" required="N"/>
        <field name="MarketMaxTradeVol" required="N"/>
        <field name="MarketMinQtyIncrement" required="N"/>
        <field name="StartPriceRange" required="N"/>
        <field name="EndPriceRange" required="N"/>
        <field name="MinPriceIncrement" required="Y"/>
      </group>
    </message>
    <message name="SecurityStatus" msgtype="f" msgcat="app">
      <field name="Symbol" required="Y"/>
      <field name="SecurityTradingStatus" required="Y"/>
      <field name="Text" required="Y"/>
    </message>
    <!-- Subscriptions -->
    <message name="MarketDataRequest" msgtype="V" msgcat="app">
      <field name="MDReqID" required="Y"/>
      <field name="SubscriptionRequestType" required="Y"/>
      <field name="MarketDepth" required="N"/>
      <field name="AggregatedBook" required="N"/>
      <group name="NoRelatedSym" required="N">
        <field name="Symbol" required="Y"/>
      </group>
      <group name="NoMDEntryTypes" required="N">
        <field name="MDEntryType" required="Y"/>
      </group>
    </message>
    <message name="MarketDataRequestReject" msgtype="Y" msgcat="app">
      <field name="MDReqID" required="Y"/>
      <field name="MDReqRejReason" required="N"/>
      <field name="ErrorCode" required="Y"/>
      <field name="Text" required="Y"/>
    </message>
    <message name="MarketDataSnapshot" msgtype="W" msgcat="app">
      <field name="MDReqID" required="Y"/>
      <field name="Symbol" required="Y"/>
      <field name="LastBookUpdateID" required="Y"/>
      <group name="NoMDEntries" required="Y">
        <field name="MDEntryType" required="Y"/>
        <field name="MDEntryPx" required="Y"/>
        <field name="MDEntrySize" required="Y"/>
      </group>
    </message>
    <message name="MarketDataIncrementalRefresh" msgtype="X" msgcat="app">
      <field name="MDReqID" required="Y"/>
      <group name="NoMDEntries" required="Y">
        <field name="MDUpdateAction" required="Y"/>
        <field name="MDEntryPx" required="Y"/>
        <field name="MDEntrySize" required="N"/>
        <field name="MDEntryType" required="Y"/>
        <field name="Symbol" required="N"/>
        <field name="TransactTime" required="N"/>
        <field name="TradeID" required="N"/>
        <field name="AggressorSide" required="N"/>
        <field name="FirstBookUpdateID" required="N"/>
        <field name="LastBookUpdateID" required="N"/>
      </group>
    </message>
  </messages>
  <components/>
  <fields>
    <field number="8" name="BeginString" type="STRING"/>
    <field number="9" name="BodyLength" type="LENGTH"/>
    <field number="10" name="CheckSum" type="STRING"/>
    <field number="15" name="Currency" type="STRING"/>
    <field number="34" name="MsgSeqNum" type="SEQNUM"/>
    <field number="35" name="MsgType" type="STRING"/>
    <field number="45" name="RefSeqNum" type="SEQNUM"/>
    <field number="49" name="SenderCompID" type="STRING"/>
    <field number="50" name="SenderSubID" type="STRING"/>
    <field number="52" name="SendingTime" type="UTCTIMESTAMP"/>
    <field number="55" name="Symbol" type="STRING"/>
    <field number="56" name="TargetCompID" type="STRING"/>
    <field number="57" name="TargetSubID" type="STRING"/>
    <field number="58" name="Text" type="STRING"/>
    <field number="60" name="TransactTime" type="UTCTIMESTAMP"/>
    <field number="95" name="RawDataLength" type="LENGTH"/>
    <field number="96" name="RawData" type="DATA"/>
    <field number="98" name="EncryptMethod" type="INT">
      <value enum="0" description="NONE"/>
    </field>
    <field number="108" name="HeartBtInt" type="INT"/>
    <field number="112" name="TestReqID" type="STRING"/>
    <field number="141" name="ResetSeqNumFlag" type="BOOLEAN"/>
    <field number="146" name="NoRelatedSym" type="NUMINGROUP"/>
    <field number="148" name="Headline" type="STRING"/>
    <field number="262" name="MDReqID" type="STRING"/>
    <field number="263" name="SubscriptionRequestType" type="CHAR">
      <value enum="1" description="SUBSCRIBE"/>
      <value enum="2" description="UNSUBSCRIBE"/>
    </field>
    <field number="264" name="MarketDepth" type="INT"/>
    <field number="266" name="AggregatedBook" type="BOOLEAN"/>
    <field number="267" name="NoMDEntryTypes" type="NUMINGROUP"/>
    <field number="268" name="NoMDEntries" type="NUMINGROUP"/>
    <field number="269" name="MDEntryType" type="CHAR">
      <value enum="0" description="BID"/>
      <value enum="1" description="OFFER"/>
      <value enum="2" description="TRADE"/>
    </field>
    <field number="270" name="MDEntryPx" type="PRICE"/>
    <field number="271" name="MDEntrySize" type="QTY"/>
    <field number="279" name="MDUpdateAction" type="CHAR">
      <value enum="0" description="NEW"/>
      <value enum="1" description="CHANGE"/>
      <value enum="2" description="DELETE"/>
    </field>
    <field number="281" name="MDReqRejReason" type="CHAR">
      <value enum="1" description="DUPLICATE_MDREQID"/>
      <value enum="2" description="TOO_MANY_SUBSCRIPTIONS"/>
    </field>
    <field number="320" name="InstrumentReqID" type="STRING"/>
    <field number="326" name="SecurityTradingStatus" type="INT">
      <value enum="2" description="TRADING_HALT"/>
      <value enum="17" description="READY_TO_TRADE"/>
      <value enum="18" description="NOT_AVAILABLE_FOR_TRADING"/>
      <value enum="21" description="PRE_OPEN"/>
    </field>
    <field number="369" name="LastMsgSeqNumProcessed" type="SEQNUM"/>
    <field number="371" name="RefTagID" type="INT"/>
    <field number="372" name="RefMsgType" type="STRING"/>
    <field number="373" name="SessionRejectReason" type="INT">
      <value enum="0" description="INVALID_TAG_NUMBER"/>
      <value enum="1" description="REQUIRED_TAG_MISSING"/>
      <value enum="2" description="TAG_NOT_DEFINED_FOR_THIS_MESSAGE_TYPE"/>
      <value enum="3" description="UNDEFINED_TAG"/>
      <value enum="5" description="VALUE_IS_INCORRECT"/>
      <value enum="6" description="INCORRECT_DATA_FORMAT_FOR_VALUE"/>
      <value enum="8" description="SIGNATURE_PROBLEM"/>
      <value enum="10" description="SENDINGTIME_ACCURACY_PROBLEM"/>
      <value enum="13" description="TAG_APPEARS_MORE_THAN_ONCE"/>
      <value enum="14" description="TAG_SPECIFIED_OUT_OF_REQUIRED_ORDER"/>
      <value enum="15" description="REPEATING_GROUP_FIELDS_OUT_OF_ORDER"/>
      <value enum="16" description="INCORRECT_NUMINGROUP_COUNT_FOR_REPEATING_GROUP"/>
      <value enum="99" description="OTHER"/>
    </field>
    <field number="553" name="Username" type="STRING"/>
    <field number="559" name="InstrumentListRequestType" type="INT">
      <value enum="0" description="ONE_SYMBOL"/>
      <value enum="4" description="ALL_SYMBOLS"/>
    </field>
    <field number="562" name="MinTradeVol" type="QTY"/>
    <field number="969" name="MinPriceIncrement" type="PRICE"/>
    <field number="1003" name="TradeID" type="STRING"/>
    <field number="1140" name="MaxTradeVol" type="QTY"/>
    <field number="2446" name="AggressorSide" type="CHAR">
      <value enum="1" description="BUY"/>
      <value enum="2" description="SELL"/>
    </field>
    <field number="2551" name="StartPriceRange" type="PRICE"/>
    <field number="2552" name="EndPriceRange" type="PRICE"/>
    <field number="6136" name="ReqID" type="STRING"/>
    <field number="25000" name="RecvWindow" type="FLOAT"/>
    <field number="25003" name="NoLimitIndicators" type="NUMINGROUP"/>
    <field number="25004" name="LimitType" type="CHAR">
      <value enum="1" description="ORDERS"/>
      <value enum="2" description="MESSAGES"/>
      <value enum="3" description="SUBSCRIPTIONS"/>
    </field>
    <field number="25005" name="LimitCount" type="INT"/>
    <field number="25006" name="LimitMax" type="INT"/>
    <field number="25007" name="LimitResetInterval" type="INT"/>
    <field number="25008" name="LimitResetIntervalResolution" type="CHAR">
      <value enum="s" description="SECOND"/>
      <value enum="m" description="MINUTE"/>
      <value enum="h" description="HOUR"/>
      <value enum="d" description="DAY"/>
    </field>
    <field number="25016" name="ErrorCode" type="INT"/>
    <field number="25035" name="MessageHandling" type="INT">
      <value enum="1" description="UNORDERED"/>
      <value enum="2" description="SEQUENTIAL"/>
    </field>
    <field number="25037" name="UUID" type="STRING"/>
    <field number="25039" name="MinQtyIncrement" type="QTY"/>
    <field number="25040" name="MarketMinTradeVol" type="QTY"/>
    <field number="25041" name="MarketMaxTradeVol" type="QTY"/>
    <field number="25042" name="MarketMinQtyIncrement" type="QTY"/>
    <field number="25043" name="FirstBookUpdateID" type="STRING"/>
    <field number="25044" name="LastBookUpdateID" type="STRING"/>
  </fields>
</fix>
