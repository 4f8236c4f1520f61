using KvStore.Core.Binary;
using KvStore.Serving.Forwarding.Links;

namespace KvStore.Serving.Forwarding.Callee;

/// <content>Notes the requests whose first run may still merge, if their boundary is lifted.</content>
internal sealed partial class RepeatedRequests
{
    private RunOutcome? NoteRerun(in Request request)
    {
        var receipt = new ByteWriter(Receipts.HeadBytes);
        Receipts.Write(receipt, request, ReceiptFlags.None, []);
        replica.Writes.Receipts.NoteRerun(receipt.Bytes);
        return null;
    }
}
