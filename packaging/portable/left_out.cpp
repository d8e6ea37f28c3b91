// Stand-ins for libraries that Debian's archives of xmlsec and libxml2 refer to and that Kith has no use for.
// Each fails as the real function would, so the portable program needs neither libxslt nor ICU's 31 MB of
// data.

#if __has_include(<unicode/ucnv.h>)
#include <unicode/ucnv.h>

// libxml2 asks ICU only for an encoding that neither it nor iconv knows. The header adds the version to the
// names.
UConverter* ucnv_open(const char*, UErrorCode* status) {
  *status = U_FILE_ACCESS_ERROR;
  return nullptr;
}
void ucnv_close(UConverter*) {}
void ucnv_convertEx(UConverter*, UConverter*, char**, const char*, const char**, const char*, UChar*, UChar**,
                    UChar**, const UChar*, UBool, UBool, UErrorCode* status) {
  *status = U_ILLEGAL_ARGUMENT_ERROR;
}
void ucnv_setToUCallBack(UConverter*, UConverterToUCallback, const void*, UConverterToUCallback*,
                         const void**, UErrorCode*) {}
void ucnv_setFromUCallBack(UConverter*, UConverterFromUCallback, const void*, UConverterFromUCallback*,
                           const void**, UErrorCode*) {}
void UCNV_TO_U_CALLBACK_STOP(const void*, UConverterToUnicodeArgs*, const char*, int32_t,
                             UConverterCallbackReason, UErrorCode*) {}
void UCNV_FROM_U_CALLBACK_STOP(const void*, UConverterFromUnicodeArgs*, const UChar*, int32_t, UChar32,
                               UConverterCallbackReason, UErrorCode*) {}
#endif

// Kith refuses XSLT transforms in signatures. xmlsec only sets up their security preferences at its start.
extern "C" {

void* xsltNewSecurityPrefs() {
  static char preferences;
  return &preferences;
}
void xsltFreeSecurityPrefs(void*) {}
int xsltSetSecurityPrefs(void*, int, void*) { return 0; }
void* xsltGetSecurityPrefs(void*, int) { return nullptr; }
int xsltSetCtxtSecurityPrefs(void*, void*) { return -1; }
int xsltSecurityForbid(void*, void*, const char*) { return 0; }
void* xsltParseStylesheetDoc(void*) { return nullptr; }
void xsltFreeStylesheet(void*) {}
void* xsltNewTransformContext(void*, void*) { return nullptr; }
void xsltFreeTransformContext(void*) {}
void* xsltApplyStylesheetUser(void*, void*, const char**, const char*, void*, void*) { return nullptr; }
int xsltSaveResultTo(void*, void*, void*) { return -1; }

}  // extern "C"
