<?xml version="1.0" encoding="UTF-8"?>
<!-- The QuickFIX data dictionary of Castle's order entry and drop copy sessions. -->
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
      <field name="ResponseMode" required="N"/>
      <field name="ExecutionReportType" required="N"/>
      <field name="DropCopyFlag" required="N"/>
      <field name="CancelOnDisconnect" required="N"/>
      <field name="ResumeAfter" required="N"/>
      <field name="EventNumber" required="N"/>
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
    <!-- Requests -->
    <message name="NewOrderSingle" msgtype="D" msgcat="app">
      <component name="OrderTerms" required="Y"/>
      <field name="SOR" required="N"/>
      <field name="TransactTime" required="N"/>
    </message>
    <message name="NewOrderList" msgtype="E" msgcat="app">
      <field name="ClListID" required="Y"/>
      <field name="ContingencyType" required="Y"/>
      <field name="OPO" required="N"/>
      <field name="TransactTime" required="N"/>
      <group name="NoOrders" required="Y">
        <component name="OrderTerms" required="Y"/>
        <group name="NoListTriggeringInstructions" required="N">
          <field name="ListTriggerType" required="Y"/>
          <field name="ListTriggerTriggerIndex" required="Y"/>
          <field name="ListTriggerAction" required="Y"/>
        </group>
      </group>
    </message>
    <message name="OrderCancelRequest" msgtype="F" msgcat="app">
      <field name="ClOrdID" required="Y"/>
      <field name="Symbol" required="Y"/>
      <field name="OrderID" required="N"/>
      <field name="OrigClOrdID" required="N"/>
      <field name="ListID" required="N"/>
      <field name="OrigClListID" required="N"/>
      <field name="CancelRestrictions" required="N"/>
      <field name="TransactTime" required="N"/>
    </message>
    <message name="OrderCancelRequestAndNewOrderSingle" msgtype="XCN" msgcat="app">
      <field name="OrderCancelRequestAndNewOrderSingleMode" required="Y"/>
      <field name="OrderRateLimitExceededMode" required="N"/>
      <field name="CancelClOrdID" required="N"/>
      <field name="OrderID" required="N"/>
      <field name="OrigClOrdID" required="N"/>
      <field name="CancelRestrictions" required="N"/>
      <component name="OrderTerms" required="Y"/>
      <field name="TransactTime" required="N"/>
    </message>
    <message name="OrderAmendKeepPriorityRequest" msgtype="XAK" msgcat="app">
      <field name="ClOrdID" required="Y"/>
      <field name="Symbol" required="Y"/>
      <field name="OrderID" required="N"/>
      <field name="OrigClOrdID" required="N"/>
      <field name="OrderQty" required="Y"/>
      <field name="TransactTime" required="N"/>
    </message>
    <message name="OrderMassCancelRequest" msgtype="q" msgcat="app">
      <field name="ClOrdID" required="Y"/>
      <field name="Symbol" required="Y"/>
      <field name="MassCancelRequestType" required="Y"/>
      <field name="TransactTime" required="N"/>
    </message>
    <!-- Reports and rejections -->
    <message name="ExecutionReport" msgtype="8" msgcat="app">
      <field name="ExecType" required="Y"/>
      <field name="OrdStatus" required="Y"/>
      <field name="ExecID" required="N"/>
      <field name="OrderID" required="N"/>
      <field name="OrigClOrdID" required="N"/>
      <field name="ListID" required="N"/>
      <component name="OrderTerms" required="Y"/>
      <field name="PeggedPrice" required="N"/>
      <field name="TransactTime" required="N"/>
      <field name="OrderCreationTime" required="N"/>
      <field name="WorkingIndicator" required="N"/>
      <field name="WorkingTime" required="N"/>
      <field name="TrailingTime" required="N"/>
      <field name="CumQty" required="Y"/>
      <field name="LeavesQty" required="Y"/>
      <field name="CumQuoteQty" required="N"/>
      <field name="LastQty" required="Y"/>
      <field name="LastPx" required="N"/>
      <field name="TradeID" required="N"/>
      <field name="AggressorIndicator" required="N"/>
      <group name="NoMiscFees" required="N">
        <field name="MiscFeeAmt" required="Y"/>
        <field name="MiscFeeCurr" required="Y"/>
        <field name="MiscFeeType" required="Y"/>
      </group>
      <component name="PreventedMatch" required="N"/>
      <field name="ExpiryReason" required="N"/>
      <field name="OrdRejReason" required="N"/>
      <field name="ErrorCode" required="N"/>
      <field name="Text" required="N"/>
      <field name="EventNumber" required="N"/>
    </message>
    <message name="ListStatus" msgtype="N" msgcat="app">
      <field name="Symbol" required="Y"/>
      <field name="ListID" required="N"/>
      <field name="ClListID" required="N"/>
      <field name="OrigClListID" required="N"/>
      <field name="ContingencyType" required="N"/>
      <field name="ListStatusType" required="Y"/>
      <field name="ListOrderStatus" required="Y"/>
      <field name="ListRejectReason" required="N"/>
      <field name="TransactTime" required="N"/>
      <group name="NoOrders" required="N">
        <field name="ClOrdID" required="Y"/>
        <field name="Symbol" required="Y"/>
        <field name="OrderID" required="N"/>
        <field name="OrdRejReason" required="N"/>
        <field name="ErrorCode" required="N"/>
        <field name="Text" required="N"/>
      </group>
      <field name="EventNumber" required="N"/>
    </message>
    <message name="OrderMassCancelReport" msgtype="r" msgcat="app">
      <field name="ClOrdID" required="Y"/>
      <field name="Symbol" required="Y"/>
      <field name="MassCancelRequestType" required="Y"/>
      <field name="MassCancelResponse" required="Y"/>
      <field name="TotalAffectedOrders" required="N"/>
      <field name="MassCancelRejectReason" required="N"/>
      <field name="ErrorCode" required="N"/>
      <field name="Text" required="N"/>
    </message>
    <message name="OrderCancelReject" msgtype="9" msgcat="app">
      <field name="ClOrdID" required="Y"/>
      <field name="Symbol" required="Y"/>
      <field name="OrderID" required="N"/>
      <field name="OrigClOrdID" required="N"/>
      <field name="ListID" required="N"/>
      <field name="OrigClListID" required="N"/>
      <field name="CancelRestrictions" required="N"/>
      <field name="CxlRejResponseTo" required="Y"/>
      <field name="ErrorCode" required="Y"/>
      <field name="Text" required="Y"/>
    </message>
    <message name="OrderAmendReject" msgtype="XAR" msgcat="app">
      <field name="ClOrdID" required="Y"/>
      <field name="Symbol" required="Y"/>
      <field name="OrderID" required="N"/>
      <field name="OrigClOrdID" required="N"/>
      <field name="OrderQty" required="Y"/>
      <field name="ErrorCode" required="Y"/>
      <field name="Text" required="Y"/>
    </message>
  </messages>
  <components>
    <component name="OrderTerms">
      <field name="ClOrdID" required="Y"/>
      <field name="Symbol" required="Y"/>
      <field name="Side" required="Y"/>
      <field name="OrdType" required="Y"/>
      <field name="OrderQty" required="N"/>
      <field name="CashOrderQty" required="N"/>
      <field name="Price" required="N"/>
      <field name="TimeInForce" required="N"/>
      <field name="ExecInst" required="N"/>
      <field name="MaxFloor" required="N"/>
      <field name="TriggerType" required="N"/>
      <field name="TriggerAction" required="N"/>
      <field name="TriggerPriceType" required="N"/>
      <field name="TriggerPriceDirection" required="N"/>
      <field name="TriggerPrice" required="N"/>
      <field name="TriggerTrailingDeltaBips" required="N"/>
      <field name="PegPriceType" required="N"/>
      <field name="PegMoveType" required="N"/>
      <field name="PegOffsetType" required="N"/>
      <field name="PegOffsetValue" required="N"/>
      <field name="SelfTradePreventionMode" required="N"/>
      <field name="TargetStrategy" required="N"/>
      <field name="StrategyID" required="N"/>
    </component>
    <component name="PreventedMatch">
      <field name="PreventedMatchID" required="N"/>
      <field name="PreventedExecutionPrice" required="N"/>
      <field name="PreventedExecutionQty" required="N"/>
      <field name="TradeGroupID" required="N"/>
      <field name="CounterSymbol" required="N"/>
      <field name="CounterOrderID" required="N"/>
      <field name="PreventedQty" required="N"/>
      <field name="LastPreventedQty" required="N"/>
    </component>
  </components>
  <fields>
    <field number="8" name="BeginString" type="STRING"/>
    <field number="9" name="BodyLength" type="LENGTH"/>
    <field number="10" name="CheckSum" type="STRING"/>
    <field number="11" name="ClOrdID" type="STRING"/>
    <field number="14" name="CumQty" type="QTY"/>
    <field number="17" name="ExecID" type="STRING"/>
    <field number="18" name="ExecInst" type="CHAR">
      <value enum="6" description="POST_ONLY"/>
    </field>
    <field number="31" name="LastPx" type="PRICE"/>
    <field number="32" name="LastQty" type="QTY"/>
    <field number="34" name="MsgSeqNum" type="SEQNUM"/>
    <field number="35" name="MsgType" type="STRING"/>
    <field number="37" name="OrderID" type="STRING"/>
    <field number="38" name="OrderQty" type="QTY"/>
    <field number="39" name="OrdStatus" type="CHAR">
      <value enum="0" description="NEW"/>
      <value enum="1" description="PARTIALLY_FILLED"/>
      <value enum="2" description="FILLED"/>
      <value enum="4" description="CANCELED"/>
      <value enum="8" description="REJECTED"/>
      <value enum="A" description="PENDING_NEW"/>
      <value enum="C" description="EXPIRED"/>
    </field>
    <field number="40" name="OrdType" type="CHAR">
      <value enum="1" description="MARKET"/>
      <value enum="2" description="LIMIT"/>
      <value enum="3" description="STOP"/>
      <value enum="4" description="STOP_LIMIT"/>
      <value enum="P" description="PEGGED"/>
    </field>
    <field number="41" name="OrigClOrdID" type="STRING"/>
    <field number="44" name="Price" type="PRICE"/>
    <field number="45" name="RefSeqNum" type="SEQNUM"/>
    <field number="49" name="SenderCompID" type="STRING"/>
    <field number="50" name="SenderSubID" type="STRING"/>
    <field number="52" name="SendingTime" type="UTCTIMESTAMP"/>
    <field number="54" name="Side" type="CHAR">
      <value enum="1" description="BUY"/>
      <value enum="2" description="SELL"/>
    </field>
    <field number="55" name="Symbol" type="STRING"/>
    <field number="56" name="TargetCompID" type="STRING"/>
    <field number="57" name="TargetSubID" type="STRING"/>
    <field number="58" name="Text" type="STRING"/>
    <field number="59" name="TimeInForce" type="CHAR">
      <value enum="1" description="GOOD_TILL_CANCEL"/>
      <value enum="3" description="IMMEDIATE_OR_CANCEL"/>
      <value enum="4" description="FILL_OR_KILL"/>
    </field>
    <field number="60" name="TransactTime" type="UTCTIMESTAMP"/>
    <field number="66" name="ListID" type="STRING"/>
    <field number="73" name="NoOrders" type="NUMINGROUP"/>
    <field number="95" name="RawDataLength" type="LENGTH"/>
    <field number="96" name="RawData" type="DATA"/>
    <field number="98" name="EncryptMethod" type="INT">
      <value enum="0" description="NONE"/>
    </field>
    <field number="103" name="OrdRejReason" type="INT">
      <value enum="99" description="OTHER"/>
    </field>
    <field number="108" name="HeartBtInt" type="INT"/>
    <field number="111" name="MaxFloor" type="QTY"/>
    <field number="112" name="TestReqID" type="STRING"/>
    <field number="136" name="NoMiscFees" type="NUMINGROUP"/>
    <field number="137" name="MiscFeeAmt" type="AMT"/>
    <field number="138" name="MiscFeeCurr" type="STRING"/>
    <field number="139" name="MiscFeeType" type="INT">
      <value enum="4" description="EXCHANGE_FEES"/>
    </field>
    <field number="141" name="ResetSeqNumFlag" type="BOOLEAN"/>
    <field number="148" name="Headline" type="STRING"/>
    <field number="150" name="ExecType" type="CHAR">
      <value enum="0" description="NEW"/>
      <value enum="4" description="CANCELED"/>
      <value enum="5" description="REPLACED"/>
      <value enum="8" description="REJECTED"/>
      <value enum="C" description="EXPIRED"/>
      <value enum="F" description="TRADE"/>
    </field>
    <field number="151" name="LeavesQty" type="QTY"/>
    <field number="152" name="CashOrderQty" type="QTY"/>
    <field number="211" name="PegOffsetValue" type="FLOAT"/>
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
    <field number="429" name="ListStatusType" type="INT">
      <value enum="2" description="RESPONSE"/>
      <value enum="4" description="EXEC_STARTED"/>
      <value enum="5" description="ALL_DONE"/>
      <value enum="100" description="UPDATED"/>
    </field>
    <field number="431" name="ListOrderStatus" type="INT">
      <value enum="3" description="EXECUTING"/>
      <value enum="6" description="ALL_DONE"/>
      <value enum="7" description="REJECT"/>
    </field>
    <field number="434" name="CxlRejResponseTo" type="CHAR">
      <value enum="1" description="ORDER_CANCEL_REQUEST"/>
    </field>
    <field number="530" name="MassCancelRequestType" type="CHAR">
      <value enum="1" description="ONE_SYMBOL"/>
    </field>
    <field number="531" name="MassCancelResponse" type="CHAR">
      <value enum="0" description="REJECTED"/>
      <value enum="1" description="ONE_SYMBOL"/>
    </field>
    <field number="532" name="MassCancelRejectReason" type="INT">
      <value enum="99" description="OTHER"/>
    </field>
    <field number="533" name="TotalAffectedOrders" type="INT"/>
    <field number="553" name="Username" type="STRING"/>
    <field number="636" name="WorkingIndicator" type="BOOLEAN"/>
    <field number="835" name="PegMoveType" type="INT">
      <value enum="1" description="FIXED"/>
    </field>
    <field number="836" name="PegOffsetType" type="INT">
      <value enum="3" description="PRICE_TIER"/>
    </field>
    <field number="839" name="PeggedPrice" type="PRICE"/>
    <field number="847" name="TargetStrategy" type="STRING"/>
    <field number="1003" name="TradeID" type="STRING"/>
    <field number="1057" name="AggressorIndicator" type="BOOLEAN"/>
    <field number="1094" name="PegPriceType" type="INT">
      <value enum="4" description="MARKET_PEG"/>
      <value enum="5" description="PRIMARY_PEG"/>
    </field>
    <field number="1100" name="TriggerType" type="CHAR">
      <value enum="4" description="PRICE_MOVEMENT"/>
    </field>
    <field number="1101" name="TriggerAction" type="CHAR">
      <value enum="1" description="ACTIVATE"/>
    </field>
    <field number="1102" name="TriggerPrice" type="PRICE"/>
    <field number="1107" name="TriggerPriceType" type="CHAR">
      <value enum="2" description="LAST_TRADE"/>
    </field>
    <field number="1109" name="TriggerPriceDirection" type="CHAR">
      <value enum="U" description="UP"/>
      <value enum="D" description="DOWN"/>
    </field>
    <field number="1385" name="ContingencyType" type="INT">
      <value enum="1" description="ONE_CANCELS_THE_OTHER"/>
      <value enum="2" description="ONE_TRIGGERS_THE_OTHER"/>
    </field>
    <field number="1386" name="ListRejectReason" type="INT">
      <value enum="99" description="OTHER"/>
    </field>
    <field number="6136" name="ReqID" type="STRING"/>
    <field number="7940" name="StrategyID" type="STRING"/>
    <!-- Castle extension: cancels the account's orders when the session is lost. -->
    <field number="8013" name="CancelOnDisconnect" type="BOOLEAN"/>
    <field number="9406" name="DropCopyFlag" type="BOOLEAN"/>
    <field number="25000" name="RecvWindow" type="FLOAT"/>
    <field number="25001" name="SelfTradePreventionMode" type="CHAR">
      <value enum="1" description="NONE"/>
      <value enum="2" description="EXPIRE_TAKER"/>
      <value enum="3" description="EXPIRE_MAKER"/>
      <value enum="4" description="EXPIRE_BOTH"/>
      <value enum="5" description="DECREMENT"/>
      <value enum="6" description="TRANSFER"/>
    </field>
    <field number="25002" name="CancelRestrictions" type="INT">
      <value enum="1" description="ONLY_NEW"/>
      <value enum="2" description="ONLY_PARTIALLY_FILLED"/>
    </field>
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
    <field number="25009" name="TriggerTrailingDeltaBips" type="INT"/>
    <field number="25010" name="NoListTriggeringInstructions" type="NUMINGROUP"/>
    <field number="25011" name="ListTriggerType" type="CHAR">
      <value enum="1" description="ACTIVATED"/>
      <value enum="2" description="PARTIALLY_FILLED"/>
      <value enum="3" description="FILLED"/>
    </field>
    <field number="25012" name="ListTriggerTriggerIndex" type="INT"/>
    <field number="25013" name="ListTriggerAction" type="CHAR">
      <value enum="1" description="RELEASE"/>
      <value enum="2" description="CANCEL"/>
    </field>
    <field number="25014" name="ClListID" type="STRING"/>
    <field number="25015" name="OrigClListID" type="STRING"/>
    <field number="25016" name="ErrorCode" type="INT"/>
    <field number="25017" name="CumQuoteQty" type="QTY"/>
    <field number="25018" name="OrderCreationTime" type="UTCTIMESTAMP"/>
    <field number="25022" name="TrailingTime" type="UTCTIMESTAMP"/>
    <field number="25023" name="WorkingTime" type="UTCTIMESTAMP"/>
    <field number="25024" name="PreventedMatchID" type="STRING"/>
    <field number="25025" name="PreventedExecutionPrice" type="PRICE"/>
    <field number="25026" name="PreventedExecutionQty" type="QTY"/>
    <field number="25027" name="TradeGroupID" type="INT"/>
    <field number="25028" name="CounterSymbol" type="STRING"/>
    <field number="25029" name="CounterOrderID" type="STRING"/>
    <field number="25030" name="PreventedQty" type="QTY"/>
    <field number="25031" name="LastPreventedQty" type="QTY"/>
    <field number="25032" name="SOR" type="BOOLEAN"/>
    <field number="25033" name="OrderCancelRequestAndNewOrderSingleMode" type="INT">
      <value enum="1" description="STOP_ON_FAILURE"/>
      <value enum="2" description="ALLOW_FAILURE"/>
    </field>
    <field number="25034" name="CancelClOrdID" type="STRING"/>
    <field number="25035" name="MessageHandling" type="INT">
      <value enum="1" description="UNORDERED"/>
      <value enum="2" description="SEQUENTIAL"/>
    </field>
    <field number="25036" name="ResponseMode" type="INT">
      <value enum="1" description="EVERYTHING"/>
      <value enum="2" description="ONLY_ACKS"/>
    </field>
    <field number="25037" name="UUID" type="STRING"/>
    <field number="25038" name="OrderRateLimitExceededMode" type="INT">
      <value enum="1" description="DO_NOTHING"/>
      <value enum="2" description="CANCEL_ONLY"/>
    </field>
    <field number="25045" name="ExecutionReportType" type="INT">
      <value enum="1" description="FULL"/>
      <value enum="2" description="MINI"/>
    </field>
    <field number="25046" name="OPO" type="BOOLEAN"/>
    <field number="25056" name="ExpiryReason" type="INT">
      <value enum="1" description="REJECTED"/>
      <value enum="2" description="EXCHANGE_CANCELED"/>
      <value enum="3" description="OCO_TRIGGER"/>
      <value enum="4" description="OTO_PHASE_ONE_EXPIRED"/>
      <value enum="5" description="UNFILLED_IOC_QUANTITY_EXPIRED"/>
      <value enum="6" description="UNFILLED_FOK_ORDER_EXPIRED"/>
      <value enum="7" description="INSUFFICIENT_LIQUIDITY"/>
      <value enum="8" description="EXECUTION_RULE_PRICE_RANGE_EXCEEDED"/>
    </field>
    <!-- Castle extension: "now", or the last EventNumber that the client received. -->
    <field number="26001" name="ResumeAfter" type="STRING"/>
    <!-- Castle extension: an opaque position, sent only if the Logon had ResumeAfter. -->
    <field number="26002" name="EventNumber" type="STRING"/>
  </fields>
</fix>
